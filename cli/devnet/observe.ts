// Looks at a devnet from outside: the status and DNS answer of every edge, and one visit of a site.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { addressText } from '../../base/ip-address.ts'
import { edgeReports } from '../../client/edges/status.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import type { DevnetEdge, Visit } from '../../dashboard/server/devnet-api.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'

/** What one edge says. A field is undefined if the edge gave no answer. */
export interface EdgeView {
  readonly number: number
  readonly address: string
  readonly status:
    | {
        readonly members: readonly Pick<EdgeStatus['members'][number], 'host' | 'standing'>[]
        readonly grid: { readonly path: string }
        readonly serving: readonly string[]
        readonly content: { readonly holds: readonly string[] }
      }
    | undefined
  /** Addresses in its DNS answer for the site. */
  readonly named: readonly string[] | undefined
}

export interface Observation {
  /** Times of `realClock` before the first question, and after the last answer about the edges. */
  readonly startedAt: number
  readonly at: number
  readonly views: readonly EdgeView[]
  readonly visit: Visit
  /** CID of the version that the visit received. */
  readonly root?: string | undefined
}

const dnsTimeoutMs = 3000
const pageTimeoutMs = 5000
const pageBytesMax = 16 * 1024 * 1024

/** `turn` selects the name server whose answer the visit uses, because resolvers spread their queries too. */
export async function observe(
  edges: readonly NetworkEdge[],
  host: string,
  turn: number,
): Promise<Observation> {
  const startedAt = realClock.now()
  const [reports, answers] = await Promise.all([
    edgeReports({ edges }),
    Promise.all(edges.map(edge => lookUp(edge, host))),
  ])
  const at = realClock.now()
  const views = reports.map(({ edge: { number, address }, status }, i) => {
    return { number, address, status, named: answers[i] }
  })
  const given = answers.filter(named => named !== undefined)
  return { startedAt, at, views, ...(await visitSite(edges, host, given[turn % given.length])) }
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
    const response = await requestStartPage(edge, host)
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
        ? 'DNS names no edge'
        : 'no edge in the DNS answer responds'
  return { visit: visit(targets.length, undefined, problem) }
}

async function requestStartPage({ address, httpPort }: NetworkEdge, host: string) {
  const client = createHttpClient({ connectionsMax: 1 })
  const headers = { host: `${host}:${httpPort}`, 'user-agent': 'inxt-devnet' }
  return client
    .request(`http://${address}:${httpPort}/`, { headers, bytesMax: pageBytesMax, totalMs: pageTimeoutMs })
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
