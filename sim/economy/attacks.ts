// Known frauds against networks that pay for serving, with the rules of the product: the earnings of edges
// (registry-contract/payments/), the terms of the contracts, and their figures for production.
//
// Twelve edges are equally near to the readers of twelve sites, so they serve about the same. `costInxt` is what the
// attack costs, `gainInxt` what the attacker has more than by honest behaviour, both over 30 days.

import type { Random } from '../../base/random.ts'
import { deploymentPresets } from '../../registry-contract/deployment/parameters.ts'
import { createEarnings } from '../../registry-contract/payments/calculate-earnings.ts'
import { Credit } from '../../registry-contract/payments/credit.ts'
import type { SiteUse, UsageReport } from '../../registry-contract/payments/usage-report.ts'

export interface Outcome {
  readonly costInxt: number
  readonly gainInxt: number
}

const one = 10n ** 18n
const { payments, edges, names } = deploymentPresets.production
const days = 30
const gb = 10 ** 9
/** INXT wei for 10⁹ bytes. */
const price = one / 100n
/** A stake would earn this elsewhere. */
const interestPerYear = 0.05

const edgeCount = 12
const siteCount = 12
/** One edge serves this much of one site in a period. */
const bytesMean = 5 * gb
/** Relative, between edges that are equally near. */
const bytesDeviation = 0.2

const inxt = (wei: bigint): number => Number(wei / 10n ** 9n) / 1e9
const text = (i: number, bytes: number): string => `0x${i.toString(16).padStart(2 * bytes, '0')}`
const keyOf = (edge: number): string => text(edge + 1, 32)
const payerOf = (site: number): string => text(1000 + site, 20)
const stakeCost = (count: number): number => (count * inxt(edges.stakeMin) * interestPerYear * days) / 365

const useOf = (site: number, amount: number, service = 'traffic'): SiteUse => ({
  site: `site${site}`,
  payer: payerOf(site),
  service,
  unit: 'bytes',
  amount: Math.round(amount),
})

interface Edge {
  readonly address?: string
  /** Returns what the edge reports instead of what it served. */
  readonly forge?: (uses: readonly SiteUse[]) => readonly SiteUse[]
  /** Others see it in every second period only. */
  readonly isOftenAbsent?: boolean
  /** The edge reports that all edges were present. */
  readonly vouches?: boolean
}

/**
 * Returns the INXT that each edge earns in 30 days, before the burned share. `only` selects one edge by its key. The
 * same seed gives the same readers.
 */
export function earn(all: readonly Edge[], random: Random, only?: string): number[] {
  const earned = all.map(() => 0n)
  const keys = all.map((_, i) => keyOf(i))
  const reports = new Map<number, readonly UsageReport[]>()
  const earningsIn = createEarnings(payments, start => reports.get(start) ?? [])
  for (let start = 0; start < days * 86_400; start += payments.periodS) {
    const present = keys.filter((_, i) => !all[i]!.isOftenAbsent || start % (2 * payments.periodS) === 0)
    const ofPeriod = all.map(({ address, forge = uses => uses, vouches }, i): UsageReport => {
      const seen = vouches ? keys : present
      const served = Array.from({ length: siteCount }, (_, site) =>
        useOf(site, Math.max(0, bytesMean * (1 + bytesDeviation * gaussian(random)))),
      )
      return {
        chainId: 1,
        peerKey: keyOf(i),
        owner: text(i + 1, 20),
        start,
        signature: '',
        address: address ?? `198.18.${i}.1`,
        prices: { gb: `${price}` },
        near: seen.filter(key => key !== keyOf(i)).slice(0, 8),
        verified: seen,
        uses: forge(served),
      }
    })
    reports.set(start, ofPeriod)
    for (const { peerKey, amount } of earningsIn(start, only)) {
      const edge = keys.indexOf(peerKey)
      earned[edge] = earned[edge]! + amount
    }
  }
  return earned.map(inxt)
}

/** Irwin and Hall: the sum of twelve uniform numbers has a variance of 1. */
const gaussian = (random: Random): number => sum(Array.from({ length: 12 }, () => random.next())) - 6

const ofFirst = (all: readonly Edge[], random: Random): number => earn(all, random, keyOf(0))[0]!

const honest = Array.from({ length: edgeCount }, (): Edge => ({}))
const times = (factor: number) => (uses: readonly SiteUse[]) =>
  uses.map(use => ({ ...use, amount: factor * use.amount }))
const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0)
/** The edge keeps this share of a payment. */
const kept = 1 - payments.burnedBips / 10_000

/** An owner pays edges of their own for readers that do not exist. The edges have a neighbourhood to themselves. */
function selfDealing(random: () => Random): Outcome {
  const site = siteCount
  const forge = () => [useOf(site, 100 * bytesMean)]
  const paid = sum(
    earn(
      Array.from({ length: 6 }, () => ({ forge })),
      random(),
    ),
  )
  return { costInxt: paid + stakeCost(6), gainInxt: kept * paid }
}

/** An edge reports ten times what it served. */
function forgedLogs(random: () => Random): Outcome {
  const before = ofFirst(honest, random())
  const after = ofFirst([{ forge: times(10) }, ...honest.slice(1)], random())
  return { costInxt: stakeCost(1), gainInxt: kept * (after - before) }
}

/** Ten edges on one host vouch for each other's forged reports. */
function manyIdentities(random: () => Random): Outcome {
  const ring = 10
  const host = Array.from({ length: ring }, (_, i): Edge => ({ address: `203.0.113.${i}` }))
  const income = (identities: readonly Edge[]): number =>
    sum(earn([...identities, ...honest], random()).slice(0, ring))
  const gain = income(host.map(edge => ({ ...edge, forge: times(10) }))) - income(host)
  return { costInxt: stakeCost(ring), gainInxt: kept * gain }
}

/** An edge reports services that it does not carry, for the bonus. */
function forgedServices(random: () => Random): Outcome {
  const before = ofFirst(honest, random())
  const names = ['functions', 'cache', 'hosting']
  const forge = (uses: readonly SiteUse[]) => [
    ...uses,
    ...names.flatMap(service => uses.map((_, site) => useOf(site, gb, service))),
  ]
  const after = ofFirst([{ forge }, ...honest.slice(1)], random())
  return { costInxt: stakeCost(1), gainInxt: kept * (after - before) }
}

/** Four edges on one host say that a fifth one, which is absent half of the time, was always there. */
function forgedAvailability(random: () => Random): Outcome {
  const income = (vouches: boolean): number => {
    const host = Array.from({ length: 5 }, (_, i): Edge => ({ address: `203.0.113.${i}`, vouches }))
    return ofFirst([{ ...host[0]!, isOftenAbsent: true }, ...host.slice(1), ...honest], random())
  }
  return { costInxt: stakeCost(4), gainInxt: kept * (income(true) - income(false)) }
}

/** Returns how much all edges together serve a site for nothing. Each checks once a minute, and allows 0.01 INXT. */
function creditUsed(): number {
  const credit = one / 100n
  const used = (price * BigInt(bytesMean) * 60n) / BigInt(gb * payments.periodS)
  const served = honest.map(() => {
    const counter = new Credit()
    let free = 0n
    while (counter.refused(credit).length === 0) {
      counter.update(payerOf(0), used, { balance: 0n, dailyMax: one, approversFrom: 1 })
      free += used
    }
    return inxt(free)
  })
  return sum(served)
}

/** An owner never deposits, and registers another name when edges refuse the site. */
function neverPaying(): Outcome {
  return { costInxt: inxt(names.rentsInxt[4]), gainInxt: creditUsed() }
}

/**
 * An owner deposits, announces a withdrawal of all at once, and goes on using the edges. They collect each period after
 * the next one, and the withdrawal takes a week.
 */
function emptiedAccount(): Outcome {
  const perPeriod = (edgeCount * Number(price) * bytesMean) / gb / 1e18
  const collectS = 2 * payments.periodS
  const unpaidPeriods = Math.max(0, collectS - payments.withdrawalS) / payments.periodS
  return { costInxt: inxt(names.rentsInxt[4]), gainInxt: unpaidPeriods * perPeriod + creditUsed() }
}

export type AttackName =
  | 'selfDealing'
  | 'forgedLogs'
  | 'manyIdentities'
  | 'forgedServices'
  | 'forgedAvailability'
  | 'neverPaying'
  | 'emptiedAccount'

/** `random` starts again with the same numbers at each call. */
export function runAttacks(random: () => Random): Record<AttackName, Outcome> {
  return {
    selfDealing: selfDealing(random),
    forgedLogs: forgedLogs(random),
    manyIdentities: manyIdentities(random),
    forgedServices: forgedServices(random),
    forgedAvailability: forgedAvailability(random),
    neverPaying: neverPaying(),
    emptiedAccount: emptiedAccount(),
  }
}
