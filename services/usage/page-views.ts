// Tells the page views of people from those of bots and from other requests, and finds their referrers.

import { crc32 } from 'node:zlib'
import { isbot } from 'isbot'
import { isIpAddress } from '../../base/ip-address.ts'
import { isOwnAgent } from '../../base/pages/own-requests.ts'
import { memoized } from '../../edge/semantics/memoized.ts'
import { type Field, type IngressResponse, isNamed } from '../../edge/semantics/message.ts'

export interface PageViews {
  views: number
  botViews: number
  /** Checksums of the user agents of each client. */
  readonly visitors: Map<string, Set<number>>
  /** Page views by the host of their referrer, which may be the site's own. */
  readonly referrers: Map<string, number>
  /** Number of visitors and referrers. */
  size: number
}

export const noPageViews = (): PageViews => ({
  views: 0,
  botViews: 0,
  visitors: new Map(),
  referrers: new Map(),
  size: 0,
})

/** The longest text that `memoized` remembers. */
const charactersMax = 256

/** Returns a checksum for a browser. With 30 bits, V8 does not allocate it. */
const classifyAgent = memoized((agent): number | 'bot' | 'check' => {
  if (isOwnAgent(agent)) return 'check'
  return agent === '' || isbot(agent) ? 'bot' : crc32(agent) >>> 2
})

/** Returns '' for anything but a domain name. An IP address may be that of the visitor. */
const hostOfOrigin = memoized(origin => {
  const host = URL.parse(origin)?.hostname.toLowerCase().replace(/\.$/, '') ?? ''
  return /^[a-z\d][\w.-]{0,252}$/.test(host) && !isIpAddress(host) ? host : ''
})

/** Whether a response to a GET may be a page. A 304 of an origin has no type, so its request decides. */
export function mayBePage({ status, representation, fields }: IngressResponse): boolean {
  if (status !== 200 && status !== 304) return false
  if (representation !== undefined) return isHtml(representation.mediaType)
  for (const field of fields) if (isNamed(field[0], 'content-type')) return isHtml(field[1])
  return status === 304
}

const htmlType = /^(text\/html|application\/xhtml)/i
const isHtml = (type: string): boolean => htmlType.test(type)

/** Counts a GET with these header fields, whose response `mayBePage`. */
export function countPageView(
  counts: PageViews,
  host: string,
  client: string,
  fields: readonly Field[],
  { status, representation }: IngressResponse,
): void {
  let agent = ''
  let accept = ''
  let referrer = ''
  let hasDestination = false
  for (const field of fields) {
    const name = field[0]
    if (isNamed(name, 'user-agent')) agent = field[1]
    else if (isNamed(name, 'accept')) accept = field[1]
    else if (isNamed(name, 'referer')) referrer = field[1]
    else if (isNamed(name, 'sec-fetch-dest')) hasDestination = true
    // Nobody may ever see a prefetched page.
    else if (isNamed(name, 'sec-purpose')) return
  }
  // Many sites answer the request for an icon or a fragment with HTML too.
  const isUntyped = status === 304 && representation === undefined
  if (!accept.includes('text/html') && (isUntyped || hasDestination || accept.startsWith('image/'))) return
  const kind = classifyAgent(agent.slice(0, charactersMax))
  if (kind === 'bot') counts.botViews++
  if (typeof kind !== 'number') return
  counts.views++
  addVisitor(counts, client, kind)
  if (referrer !== '') addReferrer(counts, referrer, host)
}

function addVisitor(counts: PageViews, client: string, agent: number): void {
  let agents = counts.visitors.get(client)
  if (agents === undefined) counts.visitors.set(client, (agents = new Set()))
  if (agents.has(agent)) return
  agents.add(agent)
  counts.size++
}

function addReferrer(counts: PageViews, url: string, ownHost: string): void {
  const hostAt = url.indexOf('//') + 2
  const pathAt = url.indexOf('/', hostAt)
  if (pathAt === hostAt + ownHost.length && url.startsWith(ownHost, hostAt)) return
  const origin = pathAt < 0 ? url : url.slice(0, pathAt)
  // Converting a host to Punycode takes quadratic time. Browsers send it converted.
  if (origin.length > charactersMax) return
  const host = hostOfOrigin(origin)
  if (host === '') return
  const before = counts.referrers.get(host)
  if (before === undefined) counts.size++
  counts.referrers.set(host, (before ?? 0) + 1)
}
