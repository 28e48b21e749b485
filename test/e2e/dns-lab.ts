// A network namespace with name servers, in which a test types commands, signs zones and starts resolvers.

import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import { answers, type Namespace } from '../conformance/namespace.ts'
import { inxtPath, outputOf, type Ran, until } from '../harness/processes.ts'
import { type Caller, CommandPool, plainWords } from './command-pool.ts'

/** Short, so that the steps of a move need not wait for hours. */
export const ttlS = 2

export class DnsLab {
  readonly namespace: Namespace
  /** The signed zone whose key the resolvers trust. */
  readonly #anchor: string
  readonly #keys = new Map<string, string>()
  #pool: CommandPool | undefined

  protected constructor(namespace: Namespace, anchor: string) {
    this.namespace = namespace
    this.#anchor = anchor
  }

  /** From now on, the plain commands of a machine share a process. */
  poolCommands(stack: AsyncDisposableStack): void {
    this.#pool = stack.use(new CommandPool(this.namespace.launch.inside))
  }

  /** Returns the folder and the environment of the commands of a machine. */
  callerAt(machine = 'first'): Caller {
    const { folder } = this.namespace
    return { cwd: folder, env: { ...process.env, XDG_CONFIG_HOME: join(folder, machine) } }
  }

  /** Runs a line of the shell. `machine` names the settings folder of `inxt`. */
  try(line: string, machine = 'first'): Promise<Ran> {
    const words = plainWords(line)
    if (this.#pool !== undefined && words !== undefined) return this.#pool.run(words, this.callerAt(machine))
    const inxt = `inxt() { ${process.execPath} ${inxtPath} "$@"; }`
    return this.namespace.run(
      'sh',
      ['-c', `${inxt}\nexport XDG_CONFIG_HOME=$PWD/${machine}\n${line}`],
      120_000,
    )
  }

  async type(line: string, machine?: string): Promise<string> {
    return outputOf(await this.try(line, machine), line)
  }

  async dig(server: string, ...words: string[]): Promise<string> {
    return (await this.namespace.run('dig', [`@${server}`, '+tries=1', '+time=2', ...words])).stdout
  }

  async answered(server: string, question: string, wanted: RegExp, timeoutMs = 60_000): Promise<void> {
    await until(`${question} at ${server} matches ${wanted}`, timeoutMs, async () =>
      wanted.test(await this.dig(server, ...question.split(' '))) ? true : undefined,
    )
  }

  /** Signs the text of a zone file, always with the same key for a zone. Returns the path of the result. */
  async sign(zone: string, text: string): Promise<string> {
    if (!this.#keys.has(zone))
      this.#keys.set(zone, (await this.type(`dnssec-keygen -q -a 13 -f KSK -L ${ttlS} ${zone}`)).trim())
    const key = this.#keys.get(zone)!
    const file = `${zone === '.' ? 'root' : zone}.zone`
    await this.namespace.file(file, `${text}\n$INCLUDE ${key}.key\n`)
    await this.type(`dnssec-signzone -q -z -P -e +31536000 -o ${zone} ${file} ${key}`)
    return join(this.namespace.folder, `${file}.signed`)
  }

  /** Returns the DS record of the key with which the lab signs a zone. */
  dsOf(zone: string): Promise<string> {
    return this.type(`dnssec-dsfromkey -2 ${this.#keys.get(zone)}.key`)
  }

  /** Starts a validating Unbound, with its clock `aheadMs` ahead. */
  async startResolver(address: string, aheadMs = 0, ttlSMax = ttlS): Promise<ChildProcess> {
    const date = new Date(Date.now() + aheadMs).toISOString().replace(/\D/g, '').slice(0, 14)
    const lines = [
      `interface: ${address}`,
      'access-control: 0.0.0.0/0 allow',
      ...['username', 'chroot', 'pidfile'].map(name => `${name}: ""`),
      `directory: "${this.namespace.folder}"`,
      `trust-anchor-file: "${this.#keys.get(this.#anchor)}.key"`,
      ...['use-syslog', 'do-not-query-localhost', 'do-ip6'].map(name => `${name}: no`),
      'val-log-level: 2',
      'log-servfail: yes',
      `cache-max-ttl: ${ttlSMax}`,
      ...(aheadMs === 0 ? [] : [`val-override-date: ${date}`]),
    ]
    const text = `server:\n${lines.join('\n')}\nremote-control:\ncontrol-enable: no\n`
    const resolver = await this.namespace.start(address, 'unbound', [
      '-d',
      '-c',
      await this.namespace.file(`${address}.conf`, text),
    ])
    await answers(this.namespace, address, address, this.#anchor)
    return resolver
  }
}
