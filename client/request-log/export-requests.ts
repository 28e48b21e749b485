// Exports the request log of a site from all its edges. One page of each edge is in memory at a time.

import * as v from 'valibot'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { parse, wholeNumber } from '../../base/schema.ts'
import { type ExportedPage, requestFilter, requestLogApi } from '../../services/request-log/api.ts'
import { renewedGrant } from '../edges/edge-logs.ts'
import { reportMissingEdges } from '../edges/incomplete-list.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { type ExportFormat, exportFormats } from './export-formats.ts'
import { type EdgeLogState, firstPublishedAt, hasFailed, noteOn, type RequestQuery } from './read-requests.ts'
import { type RequestLogLine, withLog } from './site-logs.ts'

export interface ExportRequest extends SiteRequest, Omit<RequestQuery, 'limit' | 'sinceMs'> {
  /** Age of the oldest request. Default: the whole log. */
  readonly sinceMs?: number | undefined
  readonly format: ExportFormat
  /** Receives the file in parts of whole lines. The export waits for a returned promise. */
  readonly write: (text: string) => unknown
  readonly signal?: AbortSignal | undefined
}

export interface ExportedRequests {
  readonly site: string
  readonly lines: number
  /** Whether every request of the period has a line. Without `sinceMs`, the period begins with each edge's log. */
  readonly isComplete: boolean
  readonly isSampled: boolean
  readonly edges: readonly EdgeLogState[]
  /** Sentences that say what the export lacks. */
  readonly notes: readonly string[]
}

export interface EdgePages {
  readonly address: string
  /** Throws a Fault if the edge fails. */
  read(cursor: string | undefined): Promise<ExportedPage>
}

const querySchema = v.pipe(
  v.object({
    ...requestFilter.entries,
    slowerThanMs: v.optional(wholeNumber),
    sinceMs: v.optional(wholeNumber),
    untilMs: v.optional(wholeNumber, 0),
  }),
  v.check(({ sinceMs = Infinity, untilMs }) => sinceMs > untilMs, 'must begin before it ends'),
)
const formatSchema = v.picklist(['jsonl', 'csv'])

const timeoutMs = 30_000
/** 64 GiB. A faulty edge could send pages for ever. */
const pagesMax = 2 ** 18

/** Writes all stored requests that match, and returns what is missing. Faults: input/invalid, and as `readLogs`. */
export async function exportRequests(request: ExportRequest): Promise<ExportedRequests> {
  const terms = parse(querySchema, request, 'input/invalid', 'the export')
  parse(formatSchema, request.format, 'input/invalid', 'the format of the export')
  const query = { ...terms, addresses: request.fullAddresses ? 'full' : 'short' } as const
  return withLog(request, async log => {
    const grant = renewedGrant(log)
    // A refusal of the wallet is no failure of an edge.
    await grant()
    const sources = log.edges.map(
      (edge): EdgePages => ({
        address: edge.address,
        read: async cursor =>
          callEdge(edge, requestLogApi.exportRequests, {
            authorization: await grant(),
            timeoutMs,
            params: { name: log.name },
            query: { ...query, cursor },
          }),
      }),
    )
    const publishedAt = request.sinceMs && (await firstPublishedAt(request, log.name).catch(withoutFault))
    const exported = await mergePages(sources, request, publishedAt)
    await reportMissingEdges(request, exported.edges.filter(hasFailed), [log.name])
    return { site: log.name, ...exported }
  })
}

/** A log from before `publishedAt` is complete. Throws the Fault of an edge if none has answered. */
export async function mergePages(
  sources: readonly EdgePages[],
  { format, write, signal, sinceMs }: Pick<ExportRequest, 'format' | 'write' | 'signal' | 'sinceMs'>,
  publishedAt = 0,
): Promise<Omit<ExportedRequests, 'site'>> {
  const readers = sources.map(source => new EdgeReader(source))
  const { head, line } = exportFormats[format]
  await Promise.all(readers.map(reader => reader.refill(signal)))
  if (readers.length > 0 && readers.every(({ fault }) => fault)) throw readers[0]!.fault
  if (head !== '') await write(head)
  let lines = 0
  for (let open = readers; (open = open.filter(({ waiting }) => waiting.length > 0)).length > 0;) {
    const untilAt = Math.min(...open.map(({ waiting }) => waiting.at(-1)!.at))
    const due = open.flatMap(reader => reader.take(untilAt)).sort((a, b) => a.at - b.at)
    lines += due.length
    await write(due.map(line).join(''))
    await Promise.all(open.map(reader => reader.refill(signal)))
  }
  const isSampled = readers.some(reader => reader.isSampled)
  const lacking = readers.filter(
    ({ log, hasGap }) =>
      log.state !== 'ok' || hasGap || (sinceMs !== undefined && (log.beginsAt ?? -1) >= publishedAt),
  )
  const notes = [...(isSampled ? [samplingNote] : []), ...lacking.map(reader => reader.note())]
  return { lines, isComplete: notes.length === 0, isSampled, edges: readers.map(({ log }) => log), notes }
}

const samplingNote = 'The log was sampled under load. `count` says for how many requests a line stands.'

class EdgeReader {
  readonly #source: EdgePages
  #cursor: string | undefined
  #pages = 0
  #isEnded = false
  /** Lines that are not written yet, the oldest first. */
  waiting: RequestLogLine[] = []
  log: EdgeLogState
  fault: Fault | undefined
  isSampled = false
  hasGap = false

  constructor(source: EdgePages) {
    this.#source = source
    this.log = { address: source.address, state: 'ok' }
  }

  take(untilAt: number): RequestLogLine[] {
    return this.waiting.splice(0, this.waiting.findLastIndex(({ at }) => at <= untilAt) + 1)
  }

  /** Reads pages until a line waits or the log has ended. */
  async refill(signal: AbortSignal | undefined): Promise<void> {
    while (this.waiting.length === 0 && !this.#isEnded) {
      signal?.throwIfAborted()
      await this.#readPage().catch(error => (isFault(error) ? this.#fail(error) : Promise.reject(error)))
    }
  }

  note(): string {
    const { address, state, why } = this.log
    if (state === 'failed' && this.#pages > 0) return `The later requests at ${address} are missing: ${why}`
    return noteOn(this.log) ?? `The log at ${address} has lost lines.`
  }

  async #readPage(): Promise<void> {
    const { address } = this.#source
    if (this.#pages >= pagesMax) throw new Fault('edge/failed', `its log has more than ${pagesMax} pages`)
    const { isOn, requests, isSampled, hasGap, beginsAt, next } = await this.#source.read(this.#cursor)
    this.#pages++
    this.#cursor = next
    this.#isEnded = next === undefined
    this.waiting = requests.map(line => ({ edge: address, ...line })).sort((a, b) => a.at - b.at)
    this.isSampled ||= isSampled
    this.hasGap ||= hasGap
    this.log = isOn ? { address, state: 'ok', beginsAt } : { address, state: 'off' }
  }

  #fail(fault: Fault): void {
    this.#isEnded = true
    this.fault = fault
    this.log = { address: this.#source.address, state: 'failed', why: fault.message }
  }
}
