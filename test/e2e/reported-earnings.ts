// What edges earned of one owner, from the public reports of the network alone and without the product's code.
//
// It knows only the rule for small amounts: they are paid as the edge reports them. A test with larger ones fails here.

import type { NetworkEdge } from '../../client/network-profile.ts'

const quantities: Readonly<Record<string, readonly [price: string, of: bigint]>> = {
  bytes: ['gb', 10n ** 9n],
  'byte-hours': ['gb-month', 730n * 10n ** 9n],
  requests: ['million-requests', 10n ** 6n],
  'cpu-ms': ['cpu-hour', 3_600_000n],
}
/** `unconfirmedMax` of a devnet: 1 INXT for a period. */
const smallMax = 10n ** 18n

interface Use {
  readonly site: string
  readonly payer: string
  readonly service: string
  readonly unit: string
  readonly amount: number
}

interface Report {
  readonly peerKey: string
  readonly start: number
  readonly prices: Readonly<Record<string, string>>
  readonly near: readonly string[]
  readonly verified: readonly string[]
  readonly uses: readonly Use[]
}

/** Returns the reports that one edge stores of the periods that begin in [from, until), in seconds. */
export async function reportsOf(
  { address, httpPort }: NetworkEdge,
  from: number,
  until: number,
): Promise<Report[]> {
  const all: Report[] = []
  for (let next: number | null = from; next !== null; ) {
    const url = `http://${address}:${httpPort}/inxt/usage-reports?from=${next}&until=${until}`
    const page = (await (await fetch(url)).json()) as { reports: Report[]; next: number | null }
    all.push(...page.reports)
    next = page.next
  }
  return all
}

interface Span {
  readonly peerKey: string
  readonly payer: string
  /** The unit is seconds. */
  readonly start: number
  readonly end: number
}

const costIn = ({ prices }: Report, { unit, amount }: Use): bigint => {
  const [price, of] = quantities[unit] ?? ['', 1n]
  return (BigInt(amount) * BigInt(prices[price] ?? '0')) / of
}
const sumOf = (amounts: readonly bigint[]): bigint => amounts.reduce((sum, amount) => sum + amount, 0n)

/** Whether at least three others saw the edge. Each edge of a devnet counts as a network. */
const wasSeen = (peerKey: string, reports: readonly Report[]): boolean =>
  reports.some(own => own.peerKey === peerKey) &&
  reports.filter(other => other.peerKey !== peerKey && [...other.near, ...other.verified].includes(peerKey))
    .length >= 3

/** Services of the payer's sites at this edge that enough others have as well: two that store, or most of them. */
function servicesOf(own: Report, payer: string, reports: readonly Report[]): number {
  const others = reports.filter(({ peerKey }) => peerKey !== own.peerKey)
  const near = others.filter(other => other.near.includes(own.peerKey))
  const neighbours = near.length < 3 ? others : near
  if (!neighbours.some(({ verified }) => verified.includes(own.peerKey))) return 0
  const supported = own.uses.filter(use => {
    const isSame = (other: Use): boolean =>
      (['site', 'payer', 'service', 'unit'] as const).every(name => other[name] === use[name])
    const [voters, needed] =
      use.unit === 'byte-hours'
        ? [others, 2]
        : [neighbours, neighbours.length - Math.floor((neighbours.length - 1) / 2)]
    const having = voters.filter(({ uses }) => uses.some(other => isSame(other) && other.amount > 0)).length
    return use.payer === payer && having >= needed && costIn(own, use) > 0n
  })
  return new Set(supported.map(({ service }) => service)).size
}

/** Returns INXT wei. `source` is any edge, and `periodS` is the period of the network. */
export async function reportedEarnings(
  source: NetworkEdge,
  { peerKey, payer, start, end }: Span,
  periodS = 30,
): Promise<bigint> {
  const all = Map.groupBy(await reportsOf(source, start - 27 * periodS, end), report => report.start)
  let sum = 0n
  for (let period = start; period < end; period += periodS) {
    const reports = all.get(period) ?? []
    const own = reports.find(report => report.peerKey === peerKey)
    if (own === undefined) continue
    const week = Array.from({ length: 28 }, (_, i) => all.get(period - i * periodS) ?? [])
    const seen = BigInt(week.filter(ofPeriod => wasSeen(peerKey, ofPeriod)).length)
    const further = BigInt(Math.max(0, servicesOf(own, payer, reports) - 1))
    const bySite = Map.groupBy(
      own.uses.filter(use => use.payer === payer),
      ({ site }) => site,
    )
    const ofPeriod = sumOf(
      [...bySite.values()].map(uses => {
        const served = sumOf(uses.map(use => costIn(own, use)))
        // A tenth for a whole week, and a fortieth for each further service.
        return served + (served * 1000n * seen) / 280_000n + (served * 250n * further) / 10_000n
      }),
    )
    if (ofPeriod > smallMax) throw new Error(`${ofPeriod} wei in a period are no small amount`)
    sum += ofPeriod
  }
  return sum
}
