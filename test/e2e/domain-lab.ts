// A small Internet for the move of a domain: a root, a signed `com`, another provider with `example.com`, and a devnet.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { Network, NetworkEdge } from '../../client/network-profile.ts'
import { startNsd } from '../conformance/lab.ts'
import { labAddresses, rootAddresses } from '../conformance/lab-zones.ts'
import { answers, type Namespace, openNamespace } from '../conformance/namespace.ts'
import {
  atStandardPorts,
  EdgeProcess,
  type Launch,
  startDevnet,
  startPrivateEdge,
  untuned,
} from '../harness/launcher.ts'
import { inxtPath, outputOf, projectRoot, type Ran, type Started, until } from '../harness/processes.ts'

export const providerAddress = '50.1.1.1'
export const resolverAddress = '10.0.0.1'
/** Edges ask servers at private addresses, such as each other, only if they know a root server with one. */
export const privateRoot = '10.0.0.9'
const [parentAddress] = labAddresses
/** Short, so that the steps of a move need not wait for hours. */
export const ttlS = 2

const soa = (serial: number): string =>
  `$TTL ${ttlS}\n@ SOA ns.nic.com. hostmaster.nic.com. ${serial} 3600 600 1209600 ${ttlS}\n`
const parentServer = `ns.nic.com. A ${parentAddress}\n`
export const oldDelegation = 'example NS ns.provider.com.\n'

export class DomainLab {
  readonly namespace: Namespace
  network!: Network
  readonly #keys = new Map<string, string>()
  readonly #edges = new Map<number, EdgeProcess>()
  #serial = 1

  private constructor(namespace: Namespace) {
    this.namespace = namespace
  }

  /** `records` are those of `example.com` at its provider. The namespace also gets the addresses `more`. */
  static async open(
    stack: AsyncDisposableStack,
    records: string,
    more: readonly string[],
    beforeEdges?: (namespace: Namespace) => Promise<Launch>,
  ): Promise<DomainLab> {
    const lab = await DomainLab.withoutEdges(stack, records, more)
    const { namespace } = lab
    const extras = await beforeEdges?.(namespace)
    const flags = atStandardPorts(join(namespace.folder, '.inxt'), 2)
    const devnet = stack.use(await startDevnet({ ...namespace.launch, ...extras, flags }))
    lab.network = await devnet.network()
    const withClock = untuned({
      inside: [...namespace.launch.inside, 'env', '-C', namespace.folder, 'INXT_TEST_CLOCK=clock'],
      nodeFlags: ['--import', join(projectRoot, 'test', 'bed', 'shift-clock.mjs')],
    })
    for (const edge of devnet.edges)
      lab.#edges.set(edge.number, stack.use(EdgeProcess.adopt(devnet.folder, edge, withClock)))
    return lab
  }

  static async withoutEdges(
    stack: AsyncDisposableStack,
    records: string,
    more: readonly string[],
  ): Promise<DomainLab> {
    const roots = [...rootAddresses, privateRoot]
    const addresses = [...roots, parentAddress, providerAddress, resolverAddress, ...more]
    const namespace = await openNamespace(addresses, resolverAddress, stack)
    const lab = new DomainLab(namespace)
    const suffix = 'inxt NS first.ns.inxt.\nfirst.ns.inxt. A 127.0.1.1\n'
    const root = `${soa(1)}@ NS a.\na. A ${rootAddresses[0]}\ncom NS ns.nic.com.\n${parentServer}${suffix}`
    await startNsd(namespace, 'root', roots, new Map([['.', await namespace.file('root', root)]]))
    await namespace.file('clock', '0')
    await lab.setProvider(records)
    await lab.setParent(oldDelegation)
    await answers(namespace, 'com', parentAddress, 'com')
    return lab
  }

  /** Runs a line of the shell. `machine` names the settings folder of `inxt`. */
  try(line: string, machine = 'first'): Promise<Ran> {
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

  async atEdges(question: string, wanted: RegExp, timeoutMs?: number): Promise<void> {
    await Promise.all(
      this.network.edges.map(({ address }) => this.answered(address, question, wanted, timeoutMs)),
    )
  }

  /** Returns the DS record of the key with which the lab signs a zone. */
  dsOf(zone: string): Promise<string> {
    return this.type(`dnssec-dsfromkey -2 ${this.#keys.get(zone)}.key`)
  }

  setProvider(records: string): Promise<void> {
    return this.#serve('example.com', providerAddress, `@ NS ns.provider.com.\n${records}`)
  }

  setParent(records: string): Promise<void> {
    const hosts = `${parentServer}ns.provider A ${providerAddress}\n`
    return this.#serve('com', parentAddress, `@ NS ns.nic.com.\n${hosts}${records}`)
  }

  async stopProvider(): Promise<void> {
    await this.type('kill $(cat example.com.pid)')
  }

  async #serve(zone: string, address: string, records: string): Promise<void> {
    const isNew = !this.#keys.has(zone)
    if (isNew)
      this.#keys.set(zone, (await this.type(`dnssec-keygen -q -a 13 -f KSK -L ${ttlS} ${zone}`)).trim())
    const key = this.#keys.get(zone)!
    const serial = ++this.#serial
    await this.namespace.file(`${zone}.zone`, `${soa(serial)}$INCLUDE ${key}.key\n${records}`)
    await this.type(`dnssec-signzone -q -z -P -e +31536000 -o ${zone} ${zone}.zone ${key}`)
    const file = join(this.namespace.folder, `${zone}.zone.signed`)
    if (isNew) await startNsd(this.namespace, zone, [address], new Map([[zone, file]]))
    else await this.type(`kill -HUP $(cat ${zone}.pid)`)
    await this.answered(address, `+short ${zone} SOA`, new RegExp(` ${serial} 3600 `))
  }

  /** Starts Unbound, which trusts the key of `com`, with its clock `aheadMs` ahead. */
  async startResolver(address: string, aheadMs = 0): Promise<void> {
    const date = new Date(Date.now() + aheadMs).toISOString().replace(/\D/g, '').slice(0, 14)
    const lines = [
      `interface: ${address}`,
      'access-control: 0.0.0.0/0 allow',
      ...['username', 'chroot', 'pidfile'].map(name => `${name}: ""`),
      `directory: "${this.namespace.folder}"`,
      `trust-anchor-file: "${this.#keys.get('com')}.key"`,
      ...['use-syslog', 'do-not-query-localhost', 'do-ip6'].map(name => `${name}: no`),
      'val-log-level: 2',
      'log-servfail: yes',
      `cache-max-ttl: ${ttlS}`,
      ...(aheadMs === 0 ? [] : [`val-override-date: ${date}`]),
    ]
    const text = `server:\n${lines.join('\n')}\nremote-control:\ncontrol-enable: no\n`
    await this.namespace.start(address, 'unbound', [
      '-d',
      '-c',
      await this.namespace.file(`${address}.conf`, text),
    ])
    await answers(this.namespace, address, address, 'com')
  }

  /** Sets up an edge of a private network in the folder `e<index>`. It may reach origins in `originNetworks`. */
  setUpEdge(
    command: string,
    index: number,
    address: string,
    originNetworks: string,
    env = {},
  ): Promise<Started> {
    const set = [`admin.port=948${index}`, `domains.roots=${privateRoot}`, 'domains.retryMs=1000']
    set.push(`origin.privateNetworks=${originNetworks}`)
    const data = `e${index}`
    return startPrivateEdge(`${command} --as ${data}`, { ...this.namespace.launch, address, data, set, env })
  }

  /** The edge then follows the file `clock`. */
  async restartEdge({ number, address }: NetworkEdge, settings: readonly string[] = []): Promise<void> {
    await this.#edges.get(number)!.start(settings)
    await this.answered(address, '+short welcome.inxt A', /^127/m)
  }
}

/** Returns the delegation for the name servers in the output of a command. */
export function delegationIn(output: string): string {
  const pair = [...output.matchAll(/^ *((?:\w{32}\.)?[ab]\.ns\.\S+)$/gm)]
  if (pair.length === 2) return pair.map(([, host]) => `example NS ${host}.\n`).join('')
  const servers = [...output.matchAll(/^ *(ns\d\.\S+\.example\.com) +(\S+)$/gm)]
  assert.equal(servers.length, 2, output)
  return servers.map(([, host, address]) => `example NS ${host}.\n${host}. A ${address}\n`).join('')
}

/** Returns the first record of a type in the output of a command. */
export function recordIn(output: string, type: string): string {
  const [line] = new RegExp(`\\S+\\. IN ${type} .*\\n`).exec(output) ?? []
  assert(line !== undefined, `no ${type} record in:\n${output}`)
  return line
}
