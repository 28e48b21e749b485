// A small Internet for the move of a domain: a root, a signed `com`, another provider with `example.com`, and a devnet.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { Network, NetworkEdge } from '../../client/network/network-profile.ts'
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
import { projectRoot, type Started } from '../harness/processes.ts'
import { DnsLab, ttlS } from './dns-lab.ts'

export { ttlS }

export const providerAddress = '50.1.1.1'
export const resolverAddress = '10.0.0.1'
/** Edges ask servers at private addresses, such as each other, only if they know a root server with one. */
export const privateRoot = '10.0.0.9'
const [parentAddress] = labAddresses

const soa = (serial: number): string =>
  `$TTL ${ttlS}\n@ SOA ns.nic.com. hostmaster.nic.com. ${serial} 3600 600 1209600 ${ttlS}\n`
const parentServer = `ns.nic.com. A ${parentAddress}\n`
export const oldDelegation = 'example NS ns.provider.com.\n'

export class DomainLab extends DnsLab {
  network!: Network
  readonly #served = new Set<string>()
  readonly #edges = new Map<number, EdgeProcess>()
  #serial = 1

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
    const lab = new DomainLab(namespace, 'com')
    const suffix = 'inxt NS first.ns.inxt.\nfirst.ns.inxt. A 127.0.1.1\n'
    const root = `${soa(1)}@ NS a.\na. A ${rootAddresses[0]}\ncom NS ns.nic.com.\n${parentServer}${suffix}`
    await startNsd(namespace, 'root', roots, new Map([['.', await namespace.file('root', root)]]))
    await namespace.file('clock', '0')
    await lab.setProvider(records)
    await lab.setParent(oldDelegation)
    await answers(namespace, 'com', parentAddress, 'com')
    return lab
  }

  async atEdges(question: string, wanted: RegExp, timeoutMs?: number): Promise<void> {
    await Promise.all(
      this.network.edges.map(({ address }) => this.answered(address, question, wanted, timeoutMs)),
    )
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
    const isNew = !this.#served.has(zone)
    this.#served.add(zone)
    const serial = ++this.#serial
    const file = await this.sign(zone, soa(serial) + records)
    if (isNew) await startNsd(this.namespace, zone, [address], new Map([[zone, file]]))
    else await this.type(`kill -HUP $(cat ${zone}.pid)`)
    await this.answered(address, `+short ${zone} SOA`, new RegExp(` ${serial} 3600 `))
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
