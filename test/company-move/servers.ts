// The private network of the company. Its settings are the defaults, but for the authority and the port for operators.

import { join } from 'node:path'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { authorityUrl } from '../e2e/https-lab.ts'
import { invitationFor, resumePrivateEdge, startPrivateEdge } from '../harness/launcher.ts'
import { inxtPath, type Started } from '../harness/processes.ts'
import { type Internet, nsRecords } from './internet.ts'

/** No zone of the company is in `net`, so a change of this delegation leaves their parent zones alone. */
export const suffix = 'example-dns.net'
export const serverAddresses = ['46.1.1.1', '47.1.1.1', '52.1.1.1'] as const
export type ServerNumber = 0 | 1 | 2

export class Servers {
  readonly #internet: Internet
  readonly #stack: AsyncDisposableStack
  readonly #env: NodeJS.ProcessEnv
  readonly #started = new Map<ServerNumber, Started>()
  #program: string

  /** `env` makes edges trust the authority. They run `program` until the first upgrade. */
  constructor(
    internet: Internet,
    stack: AsyncDisposableStack,
    env: NodeJS.ProcessEnv | undefined,
    program: string,
  ) {
    this.#program = program
    this.#internet = internet
    this.#stack = stack
    this.#env = { ...env, XDG_CONFIG_HOME: join(internet.namespace.folder, 'operator') }
  }

  /** Creates the network on the first server. Returns an invitation for an administrator. */
  async create(): Promise<string> {
    const founder = await this.#start(0, `network create --domain ${suffix} --authority ${authorityUrl}`)
    await this.#delegate()
    return await invitationFor('administrator', founder)
  }

  /** Starts the server again with this release. */
  async upgrade(server: ServerNumber): Promise<void> {
    this.#program = inxtPath
    await this.#started.get(server)!.stop()
    const launch = { ...this.#internet.namespace.launch, env: this.#env }
    this.#started.set(server, this.#stack.use(await resumePrivateEdge(`server${server}`, launch)))
  }

  /** Returns what the command printed. */
  async join(server: ServerNumber): Promise<string> {
    const { invitation } = JSON.parse(await this.#on(0, 'network invite edge --json'))
    const started = await this.#start(server, `edge join ${invitation}`)
    await this.#delegate()
    return started.output()
  }

  /** Removes the server from the network, and switches it off. Returns what the command printed. */
  async retire(server: ServerNumber): Promise<string> {
    const output = await this.#on(0, `network remove ${serverAddresses[server]} --yes`)
    await this.#delegate()
    await this.#started.get(server)!.stop()
    await this.#internet.type(`ip address del ${serverAddresses[server]}/32 dev lo`)
    return output
  }

  async #start(server: ServerNumber, command: string): Promise<Started> {
    const started = await startPrivateEdge(`${command} --as server${server}`, {
      ...this.#internet.namespace.launch,
      address: serverAddresses[server],
      data: `server${server}`,
      // All servers share one loopback interface.
      set: [`admin.port=948${server}`],
      env: this.#env,
      program: this.#program,
    })
    this.#started.set(server, this.#stack.use(started))
    return started
  }

  #on(server: ServerNumber, words: string): Promise<string> {
    return this.#internet.type(
      `${process.execPath} ${this.#program} ${words} --data server${server}`,
      'operator',
    )
  }

  async #delegate(): Promise<void> {
    const { servers }: { servers: NameServer[] } = JSON.parse(await this.#on(0, 'network delegation --json'))
    const ns = servers.flatMap(({ host, addresses }) => [
      ...nsRecords(suffix, [host]),
      ...addresses.map(address => `${host}. A ${address}`),
    ])
    await this.#internet.register({ [suffix]: { ns } })
  }
}
