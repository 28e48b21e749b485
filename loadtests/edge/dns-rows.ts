// The rows of DNS, beside a Knot with one thread whose zone files have the records that the edge answers with.
//
// Queries come over UDP from 64 ports, with EDNS and in random letter case. Half of them have a valid cookie, and half
// ask for signatures. Neither server limits their rate, because they come from this machine.

import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { stopProcess } from '../../test/harness/processes.ts'
import { cookieOf, type DnsTarget, dnsperf } from '../dnsperf.ts'
import { startOn } from '../server-process.ts'
import { type DnsQuery, encodeQueries, types } from './dns-queries.ts'
import { type MeasuredNetwork, ports, siteCount } from './measured-network.ts'
import type { Contender, Row } from './row.ts'

const run = promisify(execFile)
/** Queries before the list repeats; more than any table of the edge holds. */
const queryCount = 200_000
const subnetCount = 20_000
const hostCount = 1000
const siteTypes = [types.A, types.AAAA, types.HTTPS]

type Question = Pick<DnsQuery, 'name' | 'type'> & Partial<DnsQuery>

export class DnsRows {
  readonly #network: MeasuredNetwork
  readonly #edge: DnsTarget
  readonly #knot: DnsTarget
  readonly #folder: string
  readonly #random = seededRandom(1)
  #knotPid: Promise<number> | undefined

  constructor(network: MeasuredNetwork) {
    this.#network = network
    this.#edge = { name: 'The edge', address: network.address, port: ports.dns }
    this.#knot = { name: 'Knot', address: network.addressOf(102), port: ports.dns }
    this.#folder = join(network.folder, 'dns')
  }

  rows(): Row[] {
    const { suffix } = this.#network
    const below = (count: number): number => integerBelow(this.#random, count)
    const site = (): Question => ({ name: `name-${below(siteCount)}.${suffix}`, type: siteTypes[below(3)]! })
    const subnets = Array.from({ length: subnetCount }, () =>
      Uint8Array.of(11 + below(89), below(256), below(256)),
    )
    const owned = (): Question =>
      [
        { name: `owner.${suffix}`, type: siteTypes[below(3)]! },
        { name: `www.owner.${suffix}`, type: siteTypes[below(3)]! },
        { name: `host-${below(hostCount)}.owner.${suffix}`, type: [types.A, types.AAAA][below(2)]! },
        { name: `owner.${suffix}`, type: [types.MX, types.TXT][below(2)]! },
      ][below(4)]!
    return [
      this.#row('names', '1,000 sites; A, AAAA and HTTPS', 'NOERROR', site),
      this.#row('missing', 'random names below the suffix', 'NXDOMAIN', () => ({
        name: `x${below(2 ** 30).toString(36)}${below(2 ** 30).toString(36)}.${suffix}`,
        type: siteTypes[below(3)]!,
      })),
      this.#row('subnets', 'the 1,000 sites for 20,000 client subnets', 'NOERROR', () => ({
        ...site(),
        subnet: subnets[below(subnetCount)],
      })),
      this.#row('signed', "an owner's signed zone: its site, 1,000 hosts, missing types", 'NOERROR', () => ({
        ...owned(),
        dnssecOk: true,
      })),
    ]
  }

  #row(name: string, traffic: string, rcode: string, ask: () => Question): Row {
    const contender = async (
      at: DnsTarget,
      pid: number,
      questions: readonly Question[],
    ): Promise<Contender> => {
      const cookie = Buffer.from(await cookieOf(at), 'hex')
      const queries = questions.map((question, i) => ({
        dnssecOk: i % 4 < 2,
        cookie: i % 2 === 0 ? cookie : undefined,
        subnet: undefined,
        ...question,
      }))
      const file = this.#write(`${name}-${pid}.queries`, encodeQueries(queries, this.#random))
      return { pid, drive: seconds => drive(at, file, rcode, seconds) }
    }
    return {
      name,
      traffic,
      peer: this.#knot.name,
      prepare: async () => {
        const knotPid = await (this.#knotPid ??= this.#start())
        const questions = Array.from({ length: queryCount }, ask)
        return {
          edge: await contender(this.#edge, this.#network.pid, questions),
          peer: await contender(this.#knot, knotPid, questions),
        }
      },
    }
  }

  #write(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.#folder, name), content)
    return join(this.#folder, name)
  }

  /** Publishes the sites and the owner's zone, and starts Knot with the same records. */
  async #start(): Promise<number> {
    const network = this.#network
    const { suffix } = network
    const head = '$TTL 300\n@ SOA ns hostmaster 1 7200 3600 1209600 60\n@ NS ns\nns A 192.0.2.53\n'
    mkdirSync(join(this.#folder, 'site'), { recursive: true })
    this.#write('site/index.html', '<!doctype html>\n<title>Names</title>\n')
    const root = await network.publish(join(this.#folder, 'site'), 'owner')
    const labels = Array.from({ length: siteCount }, (_, i) => `name-${i}`)
    await network.addNames(labels.map(label => ({ label, root })))

    const hosts = Array.from({ length: hostCount }, (_, i) => `host-${i} A 198.51.${i >> 8}.${i & 255}\n`)
    const own = `${head}@ MX 10 host-0\n@ TXT "v=spf1 mx -all"\n${hosts.join('')}`
    const file = this.#write('owner.zone', `$ORIGIN owner.${suffix}.\n${own}`)
    const flags = ['--keys', join(this.#folder, 'keys'), '--site', '@', '--site', 'www']
    await network.command('domain', 'zone', 'publish', file, 'owner', ...flags)
    await whenSigned(this.#edge, `owner.${suffix}`)

    const zones = {
      [suffix]: head + (await this.#siteRecords(`name-0.${suffix}`, labels)),
      [`owner.${suffix}`]: own + (await this.#siteRecords(`owner.${suffix}`, ['@', 'www'])),
    }
    for (const [apex, text] of Object.entries(zones)) this.#write(`${apex}.zone`, text)
    const words = ['-c', this.#write('knot.conf', knotSettings(this.#knot, this.#folder, suffix))]
    const child = startOn(0, { name: this.#knot.name, command: 'knotd', words })
    network.stack.defer(async () => void (await stopProcess(child)))
    await whenSigned(this.#knot, `owner.${suffix}`)
    return child.pid!
  }

  /** Returns lines of a zone file that give each of `owners` the records that the edge has for `name`. */
  async #siteRecords(name: string, owners: readonly string[]): Promise<string> {
    const records: string[] = []
    for (const type of ['A', 'AAAA', 'HTTPS'])
      for (const data of await dig(this.#edge, name, type)) records.push(`${type} ${data}\n`)
    return owners.flatMap(owner => records.map(record => `${owner} ${record}`)).join('')
  }
}

/** Returns the number of answers, and throws unless all of them have the response code `rcode`. */
async function drive(at: DnsTarget, file: string, rcode: string, seconds: number): Promise<number> {
  const report = await dnsperf(at, ['-B', '-d', file, '-c', '64', '-q', '200', '-l', `${seconds}`])
  const count = new RegExp(`Response codes:\\s+${rcode} (\\d+) \\(100\\.00%\\)$`, 'm').exec(report)?.[1]
  if (count === undefined) throw new Error(`${at.name} answers otherwise:\n${report}`)
  return Number(count)
}

async function dig({ address, port }: DnsTarget, name: string, type: string): Promise<string[]> {
  const { stdout } = await run('dig', ['+short', '+tries=1', `@${address}`, '-p', `${port}`, name, type])
  return stdout.split('\n').filter(Boolean)
}

async function whenSigned(at: DnsTarget, zone: string): Promise<void> {
  const deadline = AbortSignal.timeout(60_000)
  while ((await dig(at, zone, 'DNSKEY').catch(() => [])).length === 0)
    if (deadline.aborted) throw new Error(`${at.name} does not serve the signed zone ${zone}`)
}

function knotSettings(knot: DnsTarget, folder: string, suffix: string): string {
  return `server:
    listen: ${knot.address}@${knot.port}
    rundir: "${folder}"
    udp-workers: 1
    tcp-workers: 1
    background-workers: 1
    edns-client-subnet: on
database:
    storage: "${folder}"
template:
  - id: default
    storage: "${folder}"
    global-module: mod-cookies
    zonefile-sync: -1
    journal-content: none
zone:
  - domain: ${suffix}
  - domain: owner.${suffix}
    dnssec-signing: on
`
}
