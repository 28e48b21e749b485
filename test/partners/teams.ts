// Two private networks of one server each, with their default settings, in a small Internet whose clock can move.

import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import type { Partner } from '../../services/partners/api.ts'
import { DomainLab, oldDelegation, resolverAddress } from '../e2e/domain-lab.ts'
import { authorityAddress, authorityResolver, authorityUrl, startHttps } from '../e2e/https-lab.ts'
import { type Launch, resumePrivateEdge, startPrivateEdge } from '../harness/launcher.ts'
import { projectRoot, type Started, stopProcess } from '../harness/processes.ts'

export interface Team {
  readonly data: string
  readonly suffix: string
  readonly domain: string
  /** Changes to `spareAddress` with the restore. */
  address: string
  readonly spareAddress: string
  readonly adminPort: number
}

export const north: Team = {
  data: 'north',
  suffix: 'north-cdn.com',
  domain: 'example.com',
  address: '46.1.1.1',
  spareAddress: '46.2.2.2',
  adminPort: 9481,
}
export const south: Team = {
  data: 'south',
  suffix: 'south-cdn.com',
  domain: 'second.com',
  address: '47.1.1.1',
  spareAddress: '47.2.2.2',
  adminPort: 9482,
}
export const bothTeams = [north, south]
export const otherThan = (team: Team): Team => (team === north ? south : north)
/** The webhook, and the server that alters pages, are here. */
export const helperAddress = '50.1.1.3'

const machines = [...bothTeams.flatMap(team => [team.address, team.spareAddress]), helperAddress]
const neighbours = machines.map(address => `${address}/32`).join()
const clockModule = join(projectRoot, 'test', 'bed', 'shift-clock.mjs')

export class Teams {
  readonly lab: DomainLab
  readonly #stack: AsyncDisposableStack
  readonly #edges = new Map<Team, Started>()
  /** The records in `com`, by their subject. */
  readonly #registered = new Map([[north.domain, oldDelegation]])
  #resolvers: ChildProcess[] = []
  #aheadMs = 0

  private constructor(lab: DomainLab, stack: AsyncDisposableStack) {
    this.lab = lab
    this.#stack = stack
  }

  /** `records` are those of `example.com` at its old provider. */
  static async open(stack: AsyncDisposableStack, records: string): Promise<Teams> {
    const addresses = [...machines, authorityAddress, authorityResolver]
    const teams = new Teams(await DomainLab.withoutEdges(stack, records, addresses), stack)
    await teams.setClock(0)
    await startHttps(teams.lab.namespace)
    for (const team of bothTeams) await teams.#create(team)
    return teams
  }

  /** Runs a command on the server of a team. */
  on({ data }: Team, args: string, input = ''): Promise<string> {
    const clock = `export NODE_OPTIONS=--import=${clockModule} INXT_TEST_CLOCK=$PWD/clock`
    const trust = 'export NODE_EXTRA_CA_CERTS=$PWD/roots.pem'
    return this.lab.type(`${clock}\n${trust}\nprintf '${input}' | inxt ${args}`, `${data}-home`)
  }

  async partnerOf(team: Team, role: Partner['role']): Promise<Partner> {
    const { partners } = JSON.parse(await this.on(team, `partner list --json --data ${team.data}`))
    return partners.find((partner: Partner) => partner.role === role)
  }

  register(subject: string, records: string): Promise<void> {
    this.#registered.set(subject, records)
    return this.lab.setParent([...this.#registered.values()].join(''))
  }

  /** The date at the edges. */
  now(): number {
    return Date.now() + this.#aheadMs
  }

  /** Pebble and OpenSSL keep the real time. */
  async setClock(aheadMs: number): Promise<void> {
    this.#aheadMs = aheadMs
    await Promise.all(this.#resolvers.map(resolver => stopProcess(resolver)))
    await this.lab.type(`echo ${aheadMs} >clock.new && mv clock.new clock`)
    const addresses = [resolverAddress, authorityResolver]
    this.#resolvers = await Promise.all(addresses.map(address => this.lab.startResolver(address, aheadMs)))
  }

  async kill(team: Team): Promise<void> {
    await this.#edges.get(team)!.stop()
  }

  async resume(team: Team): Promise<void> {
    this.#edges.set(team, this.#stack.use(await resumePrivateEdge(team.data, this.#launch(team))))
  }

  async #create(team: Team): Promise<void> {
    const { data, suffix, address } = team
    const command = `network create --domain ${suffix} --authority ${authorityUrl} --as ${data}`
    const started = await startPrivateEdge(command, { ...this.#launch(team), address, data })
    this.#edges.set(team, this.#stack.use(started))
    const { servers }: { servers: NameServer[] } = JSON.parse(
      await this.on(team, `network delegation --json --data ${data}`),
    )
    const records = servers.map(server => `${suffix}. NS ${server.host}.\n${server.host}. A ${address}\n`)
    await this.register(suffix, records.join(''))
  }

  #launch({ data, adminPort }: Team): Launch {
    const { folder, launch } = this.lab.namespace
    return {
      ...launch,
      nodeFlags: ['--import', clockModule],
      // All servers share one loopback interface, and an edge avoids the addresses of its own machine.
      set: [`admin.port=${adminPort}`, `origin.privateNetworks=${neighbours}`],
      env: {
        INXT_TEST_CLOCK: join(folder, 'clock'),
        NODE_EXTRA_CA_CERTS: join(folder, 'roots.pem'),
        XDG_CONFIG_HOME: join(folder, `${data}-home`),
      },
    }
  }
}
