// The usage reports of a network, from its edges. Each edge stores those of all others.

import * as v from 'valibot'
import type { UsageReportsResponse } from '../../base/api/payments.ts'
import { paymentApi, reportKey } from '../../base/api/payments.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import {
  createEarnings,
  type Earning,
  type EarningTerms,
  historyStart,
} from '../../registry-contract/payments/calculate-earnings.ts'
import { checkReport } from '../../registry-contract/payments/check-usage-report.ts'
import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'

/** Edges whose reports are joined, so that one that leaves some out changes nothing. */
const askedMax = 5
/** Reports of one request to an edge. */
const sentMax = 40

/** By the start of their period. */
export type Reports = ReadonlyMap<number, readonly UsageReport[]>

export interface PaidPeriods {
  readonly reports: Reports
  readonly earnings: readonly Earning[]
}

/**
 * What edges earned in the periods that begin in [from, until), in seconds, and the reports behind it; with `only`,
 * what the edge with this key earned. Fault `net/unreachable` if no edge answers.
 */
export async function fetchEarnings(
  edges: readonly EdgeEndpoint[],
  terms: EarningTerms,
  from: number,
  until: number,
  only?: string,
): Promise<PaidPeriods> {
  const reports = await fetchReports(edges, historyStart(from, terms.periodS), until)
  const earningsIn = createEarnings(terms, start => reports.get(start) ?? [])
  const periods = [...reports.keys()].filter(start => start >= from)
  return { reports, earnings: periods.flatMap(start => earningsIn(start, only)) }
}

/** Reports of periods that begin in [from, until), in seconds. Fault `net/unreachable` if no edge answers. */
export async function fetchReports(
  edges: readonly EdgeEndpoint[],
  from: number,
  until: number,
): Promise<Reports> {
  const answers = await Promise.allSettled(edges.slice(0, askedMax).map(edge => reportsOf(edge, from, until)))
  const received = answers.flatMap(answer => (answer.status === 'fulfilled' ? [answer.value] : []))
  if (received.length === 0) {
    const failed = answers.find(answer => answer.status === 'rejected')
    throw failed?.reason ?? new Fault('net/unreachable', 'the network has no edge')
  }
  const reports = new Map<string, UsageReport>()
  for (const value of received.flat()) {
    if (v.is(reportKey, value) && reports.has(`${value.start} ${value.peerKey}`)) continue
    const report = validReport(value)
    if (report !== undefined) reports.set(`${report.start} ${report.peerKey}`, report)
  }
  return Map.groupBy(reports.values(), ({ start }) => start)
}

async function reportsOf(edge: EdgeEndpoint, from: number, until: number): Promise<unknown[]> {
  const all: unknown[] = []
  for (let next: number | null = from; next !== null; ) {
    const answer: UsageReportsResponse = await callEdge(edge, paymentApi.reports, {
      query: { from: next, until },
    })
    all.push(...answer.reports)
    next = answer.next !== null && answer.next > next ? answer.next : null
  }
  return all
}

function validReport(value: unknown): UsageReport | undefined {
  try {
    return checkReport(value)
  } catch (error) {
    if (isFault(error)) return undefined
    throw error
  }
}

/** Gives an edge the reports that it may lack. */
export async function sendReports(edge: EdgeEndpoint, reports: readonly UsageReport[]): Promise<void> {
  for (let i = 0; i < reports.length; i += sentMax) {
    const body = { reports: reports.slice(i, i + sentMax) }
    await callEdge(edge, paymentApi.sendReports, { body })
  }
}
