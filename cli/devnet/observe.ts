// Looks at a devnet from outside: the status and DNS answer of every edge, and one visit of a site.

import { type EdgeStatus, edgeApi, type WhyResponse } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { addressText } from '../../base/ip-address.ts'
import { edgeReports } from '../../client/edges/status.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import type { DevnetEdge, Visit } from '../../dashboard/server/devnet-api.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'

type Candidate = WhyResponse['candidates'][number]

/** What one edge says. A field is undefined if the edge gave no answer. */
export interface EdgeView {
  readonly number: number
  readonly address: string
  readonly status:
    | {
        readonly peer: string
        readonly members: readonly Pick<EdgeStatus['members'][number], 'host' | 'standing' | 'rttMs'>[]
        readonly chain: Pick<EdgeStatus['chain'], 'height' | 'healthy' | 'namesFrom'>
        readonly grid: { readonly path: string }
        readonly serving: readonly string[]
        readonly isExcluded?: boolean | undefined
      }
    | undefined
  /** Whether it stores the version of the site that was visited last. */
  readonly holdsSite: boolean
  /** Addresses in its DNS answer for the site. */
  readonly named: readonly string[] | undefined
  /** Why it names each edge or not. Also undefined if it was not asked. */
  readonly candidates?: readonly Candidate[] | undefined
}

export interface Observation {
  /** Times of `realClock` before the first question, and after the last answer about the edges. */
  readonly startedAt: number
  readonly at: number
  readonly views: readonly EdgeView[]
  readonly visit: Visit
  /** CID of the version that the last successful visit received. */
  readonly root?: string | undefined
}

/** As across the Atlantic, and below the 120 ms after which the gossip of a devnet doubts an edge. */
export const farMs = 80

export const isFar = (rttMs: number | undefined): boolean => rttMs !== undefined && rttMs >= farMs / 2

const dnsTimeoutMs = 3000
const whyTimeoutMs = 3000
const pageTimeoutMs = 5000
const pageBytesMax = 16 * 1024 * 1024

interface Question {
  readonly host: string
  /** Selects the name server whose answer the visit uses, because resolvers spread their queries too. */
  readonly turn: number
  readonly asksWhy: boolean
  /** `root` of the observation before. */
  readonly root: string | undefined
}

export async function observe(edges: readonly NetworkEdge[], question: Question): Promise<Observation> {
  const { host, turn, asksWhy } = question
  const startedAt = realClock.now()
  const why = { query: { name: host }, timeoutMs: whyTimeoutMs }
  const [reports, answers, explanations] = await Promise.all([
    edgeReports({ edges }),
    Promise.all(edges.map(edge => lookUp(edge, host))),
    Promise.all(asksWhy ? edges.map(edge => callEdge(edge, edgeApi.why, why).catch(withoutFault)) : []),
  ])
  const at = realClock.now()
  const seen = reports.map(({ edge: { number, address }, status }, i) => {
    return { number, address, status, named: answers[i], candidates: explanations[i]?.candidates }
  })
  const { visit, root = question.root } = await visitSite(edges, host, answerForVisitor(seen, turn))
  const views = seen.map(view => {
    return { ...view, holdsSite: view.status?.content.holds.some(held => held === root) ?? false }
  })
  return { startedAt, at, views, visit, root }
}

/** Prefers near name servers, as resolvers do. A far edge would take the visitor for its neighbour, and name itself. */
export function answerForVisitor(
  views: readonly Pick<EdgeView, 'address' | 'status' | 'named'>[],
  turn: number,
): EdgeView['named'] {
  const answering = views.filter(({ named }) => named !== undefined)
  const near = answering.filter(({ address }) => !isFar(roundTripTo(views, address, 'measured')))
  const asked = near.length > 0 ? near : answering
  return asked[turn % asked.length]?.named
}

async function lookUp({ address, dnsPort }: NetworkEdge, name: string): Promise<string[] | undefined> {
  const query = { server: address, port: dnsPort, name, type: types.A, timeoutMs: dnsTimeoutMs }
  const message = await queryDns(query).catch(withoutFault)
  return message?.answers.flatMap(({ data }) => (data.kind === 'address' ? [addressText(data.bytes)] : []))
}

/** Tries the addresses in turn until one responds, as a browser does. Only edges of the devnet are contacted. */
async function visitSite(
  edges: readonly NetworkEdge[],
  host: string,
  answer: readonly string[] | undefined,
): Promise<Pick<Observation, 'visit' | 'root'>> {
  const startedAt = realClock.now()
  const named = answer ?? []
  const visit = (skipped: number, edge: number | undefined, problem = ''): Visit => {
    return { named, skipped, edge, problem, tookMs: realClock.now() - startedAt }
  }
  const targets = named.flatMap(address => edges.find(edge => edge.address === address) ?? [])
  for (const [skipped, edge] of targets.entries()) {
    const response = await requestPath(edge, host, '/')
    if (response === undefined) continue
    if (response.status >= 400)
      return { visit: visit(skipped, undefined, `edge ${edge.number} sends status ${response.status}`) }
    const root = /^\/ipfs\/(\w+)/.exec(`${response.headers['x-ipfs-path']}`)?.[1]
    return { visit: visit(skipped, edge.number), root }
  }
  const problem =
    answer === undefined
      ? 'no edge answers DNS queries'
      : targets.length === 0
        ? 'DNS returns no edge'
        : 'no edge in the DNS answer responds'
  return { visit: visit(targets.length, undefined, problem) }
}

/** Returns undefined if the edge gives no response. */
export async function requestPath({ address, httpPort }: NetworkEdge, host: string, path: string) {
  const client = createHttpClient({ connectionsMax: 1 })
  const headers = { host: `${host}:${httpPort}`, 'user-agent': 'inxt-devnet' }
  return client
    .request(`http://${address}:${httpPort}${path}`, {
      headers,
      bytesMax: pageBytesMax,
      totalMs: pageTimeoutMs,
    })
    .catch(() => undefined)
    .finally(() => client.close())
}

/** Returns what an edge thinks of another one, which counts as dead if it is no member. */
export function standingIn({ status }: Pick<EdgeView, 'status'>, address: string): DevnetEdge['gossip'] {
  if (status === undefined) return undefined
  const standing = status.members.find(({ host }) => host === address)?.standing
  return standing === 'alive' || standing === 'suspect' ? standing : 'dead'
}

/** One answer has only some of the edges, so an edge that is missing there may still be in the next one. */
export function listsInDns({ status, named }: EdgeView, address: string): boolean {
  return (named?.includes(address) || status?.serving.includes(address)) ?? false
}

export function candidateIn({ candidates }: EdgeView, address: string): Candidate | undefined {
  return candidates?.find(candidate => candidate.address === address)
}

/** Whether an edge prefers nearer edges to another one, which may still fill an answer with too few of them. */
export function prefersNearer(view: EdgeView, address: string): boolean {
  return ['farther', 'fallback'].includes(candidateIn(view, address)?.reason ?? '')
}

/** Returns the lowest reputation that one of `views` gives an edge. */
export function scoreOf(views: readonly EdgeView[], address: string): number | undefined {
  const scores = views.flatMap(view => candidateIn(view, address)?.reputation.score ?? [])
  return scores.length === 0 ? undefined : Math.min(...scores)
}

/** Returns the median of the round trips from `views` to an edge. */
export function roundTripTo(
  views: readonly Pick<EdgeView, 'status'>[],
  address: string,
  kind: 'measured' | 'predicted',
): number | undefined {
  const times = views
    .flatMap(({ status }) => status?.members.find(({ host }) => host === address)?.rttMs[kind] ?? [])
    .sort((a, b) => a - b)
  return times[Math.floor((times.length - 1) / 2)]
}
