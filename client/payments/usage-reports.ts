// The usage reports of a network, from its edges. Each edge stores those of all others.

import * as v from 'valibot'
import { paymentApi, reportKey } from '../../base/api/payments.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import {
  createEarnings,
  type Earning,
  type EarningTerms,
  historyStart,
} from '../../registry-contract/payments/calculate-earnings.ts'
import { checkReport } from '../../registry-contract/payments/check-usage-report.ts'
import type { ReportSource } from '../../registry-contract/payments/report-pages.ts'
import { reportPages } from '../../registry-contract/payments/report-pages.ts'
import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'

/** Edges whose reports are joined, so that one that leaves some out changes nothing. */
const askedMax = 5
/** An edge checks 50 new reports at once (daemon/http/api-rate-limits.ts). */
const sentMax = 40

/** The keys are the starts of the periods. */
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
  const reports = new Map<string, UsageReport>()
  const readFrom = async (edge: EdgeEndpoint): Promise<void> => {
    const source: ReportSource = {
      page: query => callEdge(edge, paymentApi.reports, { query }),
      pause: delay,
    }
    for await (const page of reportPages(source, from, until))
      for (const value of page) {
        if (v.is(reportKey, value) && reports.has(`${value.start} ${value.peerKey}`)) continue
        const report = validReport(value)
        if (report !== undefined) reports.set(`${report.start} ${report.peerKey}`, report)
      }
  }
  const waiting = [...edges]
  let failure: unknown = new Fault('net/unreachable', 'the network has no edge')
  /** An edge that fails is replaced by the next one. */
  const readFromAny = async (): Promise<boolean> => {
    for (let edge = waiting.shift(); edge !== undefined; edge = waiting.shift()) {
      try {
        await readFrom(edge)
        return true
      } catch (error) {
        if (!isFault(error)) throw error
        failure = error
      }
    }
    return false
  }
  if (!(await Promise.all(Array.from({ length: askedMax }, readFromAny))).includes(true)) throw failure
  // Pages of several edges arrive in any order.
  const sorted = [...reports.values()].sort((a, b) => a.start - b.start || (a.peerKey < b.peerKey ? -1 : 1))
  return Map.groupBy(sorted, ({ start }) => start)
}

function validReport(value: unknown): UsageReport | undefined {
  try {
    return checkReport(value)
  } catch (error) {
    return withoutFault(error)
  }
}

/** Gives an edge the reports that it may lack. */
export async function sendReports(edge: EdgeEndpoint, reports: readonly UsageReport[]): Promise<void> {
  let batch: UsageReport[] = []
  let bytes = 0
  const send = () => callEdge(edge, paymentApi.sendReports, { body: { reports: batch } })
  for (const report of reports) {
    const size = JSON.stringify(report).length
    if (
      batch.length === sentMax ||
      (batch.length > 0 && bytes + size > paymentApi.sendReports.bytesMax / 2)
    ) {
      await send()
      batch = []
      bytes = 0
    }
    batch.push(report)
    bytes += size
  }
  if (batch.length > 0) await send()
}
