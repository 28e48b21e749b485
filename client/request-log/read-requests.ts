// Searches the past requests of a site at all its edges, and says what is missing.

import * as v from 'valibot'
import { type Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { isOwnAgent } from '../../base/pages/own-requests.ts'
import { parse, wholeNumber } from '../../base/schema.ts'
import {
  type RequestLogResponse,
  type RequestSummary,
  requestFilter,
  requestLogApi,
  searchLimits,
} from '../../services/request-log/api.ts'
import { renewedGrant } from '../edges/edge-logs.ts'
import { reportMissingEdges } from '../edges/incomplete-list.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { knownHistory } from '../publish/version-history.ts'
import { type RequestLogLine, withLog } from './site-logs.ts'
import { suggestRule, type TopKind } from './suggest-rule.ts'

export interface RequestQuery {
  /** Age of the oldest request. Default: an hour, or the whole log with `id` or `untilMs`. */
  readonly sinceMs?: number | undefined
  /** Age of the newest request. */
  readonly untilMs?: number | undefined
  /** The request id on an error page, or in `X-Inxt-Request-Id`. */
  readonly id?: string | undefined
  /** An address or a network. */
  readonly client?: string | undefined
  /** A status such as `502`, or a class such as `5xx`. */
  readonly status?: string | undefined
  /** A prefix of the path. */
  readonly path?: string | undefined
  /** Two letters, such as `BR`. */
  readonly country?: string | undefined
  /** The address of an edge. */
  readonly edge?: string | undefined
  /** A time that the wait for the first byte must exceed. */
  readonly slowerThanMs?: number | undefined
  /** Number of newest lines: 100 by default, and at most 5,000. */
  readonly limit?: number | undefined
  readonly fullAddresses?: boolean | undefined
}

export interface TopEntry {
  readonly value: string
  readonly count: number
  readonly country?: string | undefined
  /** The `inxt rule add` command that acts on the value, quoted for a POSIX shell. */
  readonly command?: string | undefined
}

export interface EdgeLogState {
  readonly address: string
  readonly state: 'ok' | 'off' | 'failed'
  /** Start of the edge's log, if that is within the period. */
  readonly beginsAt?: number | undefined
  readonly why?: string | undefined
}

export interface PastRequests {
  readonly site: string
  /** Number of matching requests; an estimate if `isSampled`. */
  readonly total: number
  readonly isSampled: boolean
  /** The newest matching lines, in the order of time. */
  readonly requests: readonly RequestLogLine[]
  readonly top: Readonly<Record<'clients' | 'agents' | 'paths', readonly TopEntry[]>>
  readonly edges: readonly EdgeLogState[]
  /** Sentences that say what the result lacks. */
  readonly notes: readonly string[]
}

const querySchema = v.pipe(
  v.object({
    ...requestFilter.entries,
    slowerThanMs: v.optional(wholeNumber),
    sinceMs: wholeNumber,
    untilMs: v.optional(wholeNumber, 0),
    limit: v.optional(v.pipe(wholeNumber, v.maxValue(searchLimits.linesMax)), searchLimits.linesDefault),
  }),
  v.check(({ sinceMs, untilMs }) => sinceMs > untilMs, 'must begin before it ends'),
)

const topLength = 10
const timeoutMs = 30_000
const versionsMax = 20

/** Returns past requests with their top clients, user agents and paths. Faults: input/invalid, and as `readLogs`. */
export async function readRequests(request: SiteRequest & RequestQuery): Promise<PastRequests> {
  const sinceMs = request.sinceMs ?? (request.id || request.untilMs ? Number.MAX_SAFE_INTEGER : 3_600_000)
  const terms = parse(querySchema, { ...request, sinceMs }, 'input/invalid', 'the search')
  const query = { ...terms, addresses: request.fullAddresses ? 'full' : 'short' } as const
  return withLog(request, async log => {
    const { edges, name } = log
    const authorization = await renewedGrant(log)()
    const call = { authorization, timeoutMs, params: { name }, query }
    const answers = edges.map(async edge => {
      const answer = await callEdge(edge, requestLogApi.requests, call).catch(error =>
        isFault(error) ? error : Promise.reject(error),
      )
      return { address: edge.address, answer }
    })
    const received = await Promise.all(answers)
    const beginsLate = received.some(answer => stateOf(answer).beginsAt !== undefined)
    const publishedAt = beginsLate ? await firstPublishedAt(request, name).catch(withoutFault) : undefined
    const past = mergeRequests(name, received, terms, publishedAt)
    await reportMissingEdges(request, past.edges.filter(hasFailed), [name])
    return past
  })
}

/** Returns undefined unless the whole history of the site is short and known. */
export async function firstPublishedAt(request: SiteRequest, name: string): Promise<number | undefined> {
  await using chain = await openChainOf(request, request.network.edges)
  const { versions, isComplete } = await knownHistory(chain, name, versionsMax)
  return isComplete && versions.length < versionsMax ? versions.at(-1)?.at : undefined
}

interface EdgeAnswer {
  readonly address: string
  readonly answer: RequestLogResponse | Fault
}

/** A log from before `publishedAt` is complete. Throws the Fault of an edge if none has answered. */
export function mergeRequests(
  site: string,
  answers: readonly EdgeAnswer[],
  { limit, status, slowerThanMs }: RequestQuery & { readonly limit: number },
  publishedAt = 0,
): PastRequests {
  const received = answers.flatMap(({ address, answer }) => (isFault(answer) ? [] : { address, ...answer }))
  if (received.length === 0 && answers.length > 0) throw answers[0]!.answer
  const lines = received.flatMap(({ address, requests }) =>
    requests.map(line => ({ edge: address, ...line })),
  )
  const summaries = received.flatMap(({ summary }) => summary ?? [])
  const isSampled = summaries.some(summary => summary.isSampled)
  const edges = answers
    .map(stateOf)
    .map(edge => ((edge.beginsAt ?? publishedAt) < publishedAt ? { ...edge, beginsAt: undefined } : edge))
  // No rule should block the visitors who had to wait, or who got a server error.
  const findsVictims = slowerThanMs !== undefined || status?.startsWith('5')
  const top = (kind: TopKind) =>
    topOf(site, kind, summaries, edges).map(entry =>
      findsVictims ? { ...entry, command: undefined } : entry,
    )
  return {
    site,
    total: summaries.reduce((sum, { total }) => sum + total, 0),
    isSampled,
    requests: lines.sort((a, b) => a.at - b.at).slice(Math.max(0, lines.length - limit)),
    top: { clients: top('clients'), agents: top('agents'), paths: top('paths') },
    edges,
    notes: [...(isSampled ? [samplingNote] : []), ...edges.flatMap(edge => noteOn(edge) ?? [])],
  }
}

const samplingNote =
  'The log was sampled under load: some requests have no line, and the counts are estimates.'

function topOf(
  site: string,
  kind: TopKind,
  summaries: readonly RequestSummary[],
  edges: readonly EdgeLogState[],
): TopEntry[] {
  // A rule against these would hide broken pages from smoke tests. They stay listed, as agents can be forged.
  const isOwn = (value: string): boolean =>
    kind === 'agents' ? isOwnAgent(value) : edges.some(({ address }) => address === value)
  const entries = summaries.flatMap(({ top }) => top[kind])
  return [...Map.groupBy(entries, ({ value }) => value).values()]
    .map(same => ({ ...same[0]!, count: same.reduce((sum, { count }) => sum + count, 0) }))
    .sort((a, b) => b.count - a.count)
    .slice(0, topLength)
    .map(entry => ({
      ...entry,
      command: isOwn(entry.value) ? undefined : suggestRule(site, kind, entry.value),
    }))
}

function stateOf({ address, answer }: EdgeAnswer): EdgeLogState {
  if (isFault(answer)) return { address, state: 'failed', why: answer.message }
  const { summary } = answer
  return summary?.isOn ? { address, state: 'ok', beginsAt: summary.beginsAt } : { address, state: 'off' }
}

export const hasFailed = ({ state }: EdgeLogState): boolean => state === 'failed'

export function noteOn({ address, state, beginsAt, why }: EdgeLogState): string | undefined {
  if (state === 'failed') return `The requests at ${address} are missing: ${why}`
  if (state === 'off') return `${address} stores no requests, because its requestLog.retentionMs is 0.`
  if (beginsAt === undefined) return undefined
  return `The log at ${address} is complete only since ${new Date(beginsAt).toISOString()}.`
}
