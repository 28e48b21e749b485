// The Internet of the move: a signed root, signed top-level zones, a partner's zone, and the old provider. All are NSD.

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { startNsd } from '../conformance/lab.ts'
import { rootAddresses } from '../conformance/lab-zones.ts'
import { openNamespace } from '../conformance/namespace.ts'
import { DnsLab, ttlS } from '../e2e/dns-lab.ts'
import { providerAddress, resolverAddress } from '../e2e/domain-lab.ts'
import {
  classlessZone,
  companyZones,
  isWithin,
  partnerZone,
  providerHosts,
  signedZone,
  signedZones,
  subdomain,
} from './zones.ts'

const topZones = ['com', 'org', 'de', 'arpa', 'net']
const addresses = {
  root: rootAddresses,
  registries: ['48.1.1.1'],
  partner: ['49.1.1.1'],
  provider: [providerAddress, '51.1.1.1'],
} as const
type Server = keyof typeof addresses

const registryHost = `ns.nic.net. A ${addresses.registries[0]}`
const partnerHost = `ns.${partnerZone}. A ${addresses.partner[0]}`
const fixedRecords: Readonly<Record<string, readonly string[]>> = {
  net: [registryHost, ...providerHosts.map((host, i) => `${host}. A ${addresses.provider[i]}`)],
  org: [`${partnerZone}. NS ns.${partnerZone}.`, partnerHost],
  arpa: [`5.2.1.60.in-addr CNAME 5.${classlessZone}.`],
  [partnerZone]: [partnerHost, 'mx A 61.1.1.25', 'status A 61.1.1.80'],
}

/** What a registrar enters into the parent zone, as lines of a zone file. */
export interface Registration {
  readonly ns?: readonly string[]
  readonly ds?: readonly string[]
}

export const nsRecords = (zone: string, hosts: readonly string[]): string[] =>
  hosts.map(host => `${zone}. NS ${host}.`)

/** The zones of the company that have a registrar, which are all but the subdomain. */
export const registeredZones = companyZones.map(({ name }) => name).filter(name => name !== subdomain)

export const parentOf = (zone: string): string =>
  [partnerZone, ...topZones].find(parent => parent !== zone && isWithin(zone, parent))!

export class Internet extends DnsLab {
  readonly #registrations = new Map<string, Registration>()
  readonly #running = new Set<Server>()
  #serial = 2026_01_01_00

  /** The namespace also gets the addresses `more`. The exports of the old provider are in its folder `exports`. */
  static async open(stack: AsyncDisposableStack, more: readonly string[]): Promise<Internet> {
    const all = [...Object.values(addresses).flat(), resolverAddress, ...more]
    const internet = new Internet(await openNamespace(all, resolverAddress, stack), '.')
    await internet.#start()
    return internet
  }

  async #start(): Promise<void> {
    await mkdir(join(this.namespace.folder, 'exports'))
    const hosted = new Map<string, string>()
    for (const { name, file, records } of companyZones) {
      const text = this.#zoneText(name, providerHosts, records)
      await this.namespace.file(join('exports', file), text)
      hosted.set(name, await this.#providerFile(name, text))
    }
    await this.#serve('provider', hosted)
    for (const zone of registeredZones) this.#registrations.set(zone, { ns: nsRecords(zone, providerHosts) })
    for (const zone of signedZones) this.#enter(zone, { ds: [await this.dsOf(zone)] })
    await this.#serveParents([partnerZone])
    this.#enter(partnerZone, { ds: [await this.dsOf(partnerZone)] })
    await this.#serveParents(topZones)
    const root = [`a. A ${rootAddresses[0]}`, registryHost]
    for (const zone of topZones) root.push(`${zone}. NS ns.nic.net.`, await this.dsOf(zone))
    await this.#serve('root', new Map([['.', await this.sign('.', this.#zoneText('.', ['a'], root))]]))
    await this.startResolver(resolverAddress)
  }

  /** Replaces the given kinds of records at the registrars of some zones. */
  async register(changes: Readonly<Record<string, Registration>>): Promise<void> {
    for (const [zone, change] of Object.entries(changes)) this.#enter(zone, change)
    await this.#serveParents([...new Set(Object.keys(changes).map(parentOf))])
  }

  /** Serves zones at the old provider with records that their exports lack. After a stop, it has only these. */
  async addAtProvider(added: Readonly<Record<string, readonly string[]>>): Promise<void> {
    const files = new Map<string, string>()
    for (const { name, records } of companyZones.filter(({ name }) => name in added)) {
      const text = this.#zoneText(name, providerHosts, [...records, ...added[name]!])
      files.set(name, await this.#providerFile(name, text))
    }
    await this.#serve('provider', files)
  }

  async stopProvider(): Promise<void> {
    await this.type('kill $(cat provider.pid)')
    this.#running.delete('provider')
    await this.answered(providerAddress, `${signedZone} SOA`, /no servers could be reached/)
  }

  /** Returns the SOA records of the zones that delegate to the company, whose serials tell of any change. */
  async parentVersions(): Promise<string[]> {
    const parents = [...new Set(registeredZones.map(parentOf))]
    return await Promise.all(
      parents.map(zone => this.dig(addresses[serverOf(zone)][0], '+short', zone, 'SOA')),
    )
  }

  #enter(zone: string, change: Registration): void {
    this.#registrations.set(zone, { ...this.#registrations.get(zone), ...change })
  }

  /** A slash cannot be in the name of a file. */
  #providerFile(zone: string, text: string): Promise<string> {
    if (signedZones.includes(zone)) return this.sign(zone, text)
    return this.namespace.file(`${zone.replace('/', '-')}.zone`, text)
  }

  #zoneText(zone: string, hosts: readonly string[], records: readonly string[]): string {
    const origin = zone === '.' ? zone : `${zone}.`
    const soa = `@ SOA ${hosts[0]}. hostmaster.${partnerZone}. ${this.#serial} 14400 3600 1209600 ${ttlS}`
    const lines = [
      `$ORIGIN ${origin}`,
      `$TTL ${ttlS}`,
      soa,
      ...hosts.map(host => `@ NS ${host}.`),
      ...records,
    ]
    return `${lines.join('\n')}\n`
  }

  async #serveParents(zones: readonly string[]): Promise<void> {
    for (const [server, own] of Map.groupBy(zones, serverOf)) {
      const host = server === 'partner' ? `ns.${partnerZone}` : 'ns.nic.net'
      const files = new Map<string, string>()
      for (const zone of own) {
        const children = [...this.#registrations].filter(([child]) => parentOf(child) === zone)
        const records = children.flatMap(([, { ns = [], ds = [] }]) => [...ns, ...ds])
        const text = this.#zoneText(zone, [host], [...(fixedRecords[zone] ?? []), ...records])
        files.set(zone, await this.sign(zone, text))
      }
      await this.#serve(server, files)
    }
  }

  /** Starts or reloads a server, and waits for the present serial. */
  async #serve(server: Server, files: ReadonlyMap<string, string>): Promise<void> {
    if (this.#running.has(server)) await this.type(`kill -HUP $(cat ${server}.pid)`)
    else await startNsd(this.namespace, server, addresses[server], files)
    this.#running.add(server)
    const serial = new RegExp(` ${this.#serial++} `)
    for (const zone of files.keys()) await this.answered(addresses[server][0]!, `+short ${zone} SOA`, serial)
  }
}

const serverOf = (parent: string): 'partner' | 'registries' =>
  parent === partnerZone ? 'partner' : 'registries'
