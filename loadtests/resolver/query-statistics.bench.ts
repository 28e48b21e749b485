// What the statistics of queries add to an answer: CPU time without sockets, for the queries of the rows `names` and
// `missing` of `npm run load -- edge`. Responders with and without the statistics take turns, and medians count.
//
//   npm run bench -- query-statistics
//
// Sockets add to the time of both, so the share in those rows is smaller.

import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { runToEnd, type Work } from '../../base/work-in-steps.ts'
import { createResponder, type Respond } from '../../resolver/authoritative/responder.ts'
import { ZoneQueryCounter } from '../../resolver/authoritative/zone-query-counter.ts'
import { QueryUsage } from '../../services/usage/query-usage.ts'
import { encodeQueries, types } from '../edge/dns-queries.ts'

const rounds = 1200
const answersPerTurn = 250
/** Queries before the list repeats, as in the rows. */
const queryCount = 200_000
/** An edge reports every ten seconds, so this stands for 10,000 queries a second. */
const answersPerReport = 100_000

const random = seededRandom(1)
const below = (count: number): number => integerBelow(random, count)
const servers = [1, 2, 3].map(i => ({ name: `e-0000000${i}`, address: { ipv4: `127.0.1.${i}` } }))
const edges = servers.map(({ address }) => address)
const site = { contentCid: 'bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi', sequence: 1 }
const client = { address: '127.0.0.1', port: 4711, octets: Uint8Array.of(127, 0, 0, 1) }

function responderWith(zoneCounter: ZoneQueryCounter | undefined): Respond {
  return createResponder({
    suffixes: ['inxt'],
    names: { site: label => (label.startsWith('name-') ? site : undefined), serial: () => 42 },
    edges: { near: () => edges, servers: () => servers },
    cookies: { secret: new Uint8Array(16), now: Date.now },
    meter: createMeter(),
    zoneCounter,
  })
}

function packetOf(name: string, i: number): Uint8Array {
  const type = [types.A, types.AAAA, types.HTTPS][below(3)]!
  const cookie = i % 2 === 0 ? new Uint8Array(8) : undefined
  return encodeQueries([{ name, type, dnssecOk: i % 4 < 2, cookie, subnet: undefined }], random).subarray(2)
}

function cpuNs(work: () => void): number {
  const before = process.cpuUsage()
  work()
  const { user, system } = process.cpuUsage(before)
  return 1000 * (user + system)
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!

function measure(row: string, nameOf: () => string): void {
  const counter = new ZoneQueryCounter(1)
  let storeNames: () => Work<void>
  const usage = new QueryUsage({ add() {}, onCollectInSteps: report => void (storeNames = report) }, Date.now)
  const report = (): void => {
    for (const zone of counter.take()) usage.add('claim', structuredClone(zone))
    runToEnd(storeNames())
  }
  const plain = responderWith(undefined)
  const counting = responderWith(counter)
  const plainNs: number[] = []
  const addedNs: number[] = []
  const reportNs: number[] = []
  const packets = Array.from({ length: queryCount }, (_, i) => packetOf(nameOf(), i))
  let next = 0
  const timeOf = (respond: Respond): number => {
    const totalNs = cpuNs(() => {
      for (let i = 0; i < answersPerTurn; i++) respond(packets[next++ % queryCount]!, client, 'udp')
    })
    return totalNs / answersPerTurn
  }
  for (let round = 1; round <= rounds; round++) {
    const order = below(2) === 0 ? [plain, counting] : [counting, plain]
    const times = new Map(order.map(respond => [respond, timeOf(respond)]))
    const withoutNs = times.get(plain)!
    const withNs = times.get(counting)!
    plainNs.push(withoutNs)
    addedNs.push(withNs - withoutNs)
    if ((round * answersPerTurn) % answersPerReport === 0) reportNs.push(cpuNs(report) / answersPerReport)
  }
  const answer = median(plainNs)
  const added = median(addedNs)
  const reported = median(reportNs)
  const share = ((100 * (added + reported)) / answer).toFixed(1)
  const ns = (value: number): string => `${Math.round(value)} ns`
  console.log(
    `${row.padEnd(8)} answer ${ns(answer)}, counting ${ns(added)}, reports ${ns(reported)}: ${share} %`,
  )
}

measure('names', () => `name-${below(1000)}.inxt`)
measure('missing', () => `x${below(2 ** 30).toString(36)}${below(2 ** 30).toString(36)}.inxt`)
