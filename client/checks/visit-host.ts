// Visits a host at one edge as a browser does: the handshake, the certificate, and the start page.

import type { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { openTcp, startTls } from '../../base/io/https-proxy.ts'
import { visitedAt } from '../../base/io/own-edge.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { originHint, outcomeText, type PageAnswer, requestPage, works } from '../smoke-test/request-page.ts'
import { type CheckResult, ok, warning } from './check-result.ts'
import { doctorHint, portHint, startHint } from './edges.ts'
import { frontFaultText } from './front-fault.ts'
import { listed, unknown, visitorsFail } from './verdict.ts'

export interface Visit {
  readonly host: string
  readonly edge: NetworkEdge
  /** Absent if the edge has no HTTPS or refused the connection. */
  readonly certificate?: CheckResult
  /** The common name and organisation of the certificate's issuer. */
  readonly issuer?: string
  /** Absent if the handshake failed. */
  readonly page?: PageAnswer
  /** Set if plain HTTP fails, unless the page fails over HTTPS too. */
  readonly httpFault?: CheckResult
  /** Whether a cache in front of the edge keeps an earlier version. */
  readonly isStale?: boolean
}

const connectMs = 2000
/** An edge holds the first handshake of a host for up to 8 s, while it orders the certificate. */
const handshakeMs = 9000
const pageMs = 5000
/** Edges renew a certificate when a third of its life is left. */
const lastShare = 1 / 6

/** Never throws. */
export async function visitHost(host: string, edge: NetworkEdge, totalMs = pageMs): Promise<Visit> {
  const { address } = edge
  const request = async (stream?: TLSSocket) => {
    const unused = stream ? [stream] : []
    const connect = async (): Promise<TLSSocket> => {
      const next = unused.pop() ?? (await shakeHands(host, address, edge.httpsPort))
      if ('why' in next) throw new Error(next.why)
      return next
    }
    const options = { totalMs, connectMs, connect, overHttps: true, followsTo: [] }
    const visited = visitedAt(address, edge.httpPort)
    const place = { address: visited.host, httpPort: visited.port, isFromOutside: true }
    return requestPage({ ...edge, ...place, peerKey: undefined }, host, '/', '', options)
  }
  if (edge.httpsPort === 0) return { host, edge, page: await request() }
  const opened = await shakeHands(host, address, edge.httpsPort)
  if ('why' in opened) {
    if (!opened.isConnected) return { host, edge, page: { status: null, about: opened.why } }
    const what = `HTTPS fails for ${host} at ${edge.address}, which has no certificate for it (${opened.why})`
    return { host, edge, certificate: visitorsFail('certificate', what, orderHint) }
  }
  try {
    const isOfDevnet = edge.pid !== 0
    const leaf = opened.getPeerX509Certificate()!
    const distrust = opened.authorized || isOfDevnet ? undefined : `${opened.authorizationError}`
    const certificate = checkCertificate(host, edge.address, leaf, distrust, Date.now())
    return { host, edge, certificate, issuer: issuerOf(leaf), page: await request(opened) }
  } finally {
    opened.destroy()
  }
}

/** Like `visitHost`, but also over plain HTTP. */
export async function visitAtAllPorts(host: string, edge: NetworkEdge): Promise<Visit> {
  const { address, httpPort, httpsPort } = edge
  // No browser looks for HTTP at another port beside the standard one of HTTPS, so that port may be closed.
  if (httpsPort === 0 || (httpsPort === 443 && httpPort !== 80)) return visitHost(host, edge)
  const [visit, { page }] = await Promise.all([
    visitHost(host, edge),
    visitHost(host, { ...edge, httpsPort: 0 }),
  ])
  if (works(page!) || (visit.page !== undefined && !works(visit.page))) return visit
  const hint = `Open TCP port ${httpPort} in all firewalls of ${address}. A web server there must forward it.`
  const what = `http://${host}/ ${outcomeText(page!)} at ${address}`
  return { ...visit, httpFault: warning('page', what, page!.status === null ? hint : siteHint) }
}

export async function isPortClosed(address: string, port: number): Promise<boolean> {
  const opened = await shakeHands('', address, port)
  if ('why' in opened) return !opened.isConnected
  opened.destroy()
  return false
}

/** Whether the edge shows a current certificate for the host, of any authority. */
export async function hasCertificate(host: string, address: string, port: number): Promise<boolean> {
  const opened = await shakeHands(host, address, port)
  if ('why' in opened) return false
  const leaf = opened.getPeerX509Certificate()!
  opened.destroy()
  return leaf.checkHost(host) !== undefined && +leaf.validToDate > Date.now()
}

/** Such an edge issues only for the suffix. A handshake without a host starts no order at a public authority. */
export async function usesLocalAuthority(address: string, port: number): Promise<boolean> {
  const opened = await shakeHands('', address, port)
  if ('why' in opened) return false
  const issuer = issuerOf(opened.getPeerX509Certificate()!)
  opened.destroy()
  return hasLocalIssuer({ issuer })
}

async function shakeHands(
  servername: string,
  host: string,
  port: number,
): Promise<TLSSocket | { why: string; isConnected: boolean }> {
  let isConnected = false
  try {
    const visited = visitedAt(host, port)
    const socket = await openTcp(visited.host, visited.port, AbortSignal.timeout(connectMs))
    isConnected = true
    // The certificate is judged afterwards, so that the result can say what is wrong with it.
    const options = { host, servername, ALPNProtocols: ['http/1.1'], rejectUnauthorized: false }
    return await startTls(socket, options, AbortSignal.timeout(handshakeMs))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    return { why: code ?? message, isConnected }
  }
}

const orderHint = 'Edges retry the order automatically. `inxt status` shows why their last order failed.'

function issuerOf({ issuer = '' }: X509Certificate): string {
  const parts = issuer.split('\n').flatMap(part => /^(?:O|CN)=(.*)/.exec(part)?.[1] ?? [])
  return printableText(parts.join(' ').slice(0, 80))
}

const timeText = (date: Date): string => `${date.toISOString().slice(0, 16).replace('T', ' ')} UTC`

/** `distrust` is the reason for which this machine rejects the chain. Visitors may trust other roots. */
export function checkCertificate(
  host: string,
  address: string,
  leaf: X509Certificate,
  distrust: string | undefined,
  now: number,
): CheckResult {
  const name = 'certificate'
  const subject = `the certificate of ${host} at ${address}`
  const [from, to] = [leaf.validFromDate, leaf.validToDate]
  if (leaf.checkHost(host) === undefined)
    return visitorsFail(name, `${subject} is for other hosts`, orderHint)
  if (now > +to) return visitorsFail(name, `${subject} expired at ${timeText(to)}`, orderHint)
  if (now < +from)
    return visitorsFail(
      name,
      `${subject} is not valid before ${timeText(from)}`,
      'Check the clocks here and there.',
    )
  if (+to - now < lastShare * (+to - +from))
    return warning(name, `${subject} expires at ${timeText(to)}, and was not renewed`, orderHint)
  if (distrust === undefined) return ok(name, timeText(to))
  const hint =
    'Browsers need the root certificate of that authority. NODE_EXTRA_CA_CERTS gives it to this command.'
  return warning(name, `this machine does not trust the issuer "${issuerOf(leaf)}"`, hint)
}

export const hasLocalIssuer = ({ issuer }: Pick<Visit, 'issuer'>): boolean =>
  issuer === 'INXT local authority'

/**
 * Edges that give the same answer for a host share one result. A status from 400 to 499 is the choice of the site,
 * unless the caller `needsPage`.
 */
export function checkPages(visits: readonly Visit[], needsPage: (host: string) => boolean): CheckResult[] {
  const groups = Map.groupBy(markLoops(visits), ({ host, edge, page, certificate, isStale }, i) => {
    if (page?.status === null && !page.isLate && !certificate) return `${edge.address} ${page.about}`
    return page?.status && !isStale ? `${host} ${page.status} ${page.about}` : i
  })
  return [...groups.values()].flatMap(alike => {
    const { host } = alike[0]!
    const worksElsewhere = visits.some(one => one.host === host && one.page !== undefined && works(one.page))
    return checkPage(alike, needsPage(host), worksElsewhere).concat(alike.flatMap(one => one.httpFault ?? []))
  })
}

/** Follows redirects from one visited start page to the next, without another request. */
function markLoops(visits: readonly Visit[]): Visit[] {
  const nextOf = ({ host, edge, page }: Visit): Visit | undefined => {
    const to = URL.parse(page?.location ?? '', `https://${host}/`)
    if (!to || to.hostname === host || to.pathname + to.search !== '/') return undefined
    const isAtEdge = ['', `${edge.httpPort}`, `${edge.httpsPort}`].includes(to.port)
    return visits.find(one => isAtEdge && one.host === to.hostname)
  }
  return visits.map(visit => {
    const passed = new Set<Visit>()
    let next: Visit | undefined = visit
    for (; next && !passed.has(next); next = nextOf(next)) passed.add(next)
    return next ? { ...visit, page: { ...visit.page!, failure: 'redirect-loop' } } : visit
  })
}

/** Says what the edges send, if `checkPages` finds no fault. */
export function sentText(visits: readonly Visit[], edges: readonly { address: string }[]): string {
  const others = edges.flatMap(({ address }) =>
    visits.some(({ edge, page }) => edge.address === address && page?.status) ? [] : address,
  )
  const count = edges.length - others.length
  if (others.length === 0) return `${count} of ${count} edges send ${receivedText(visits)}`
  return `all checked edges send ${receivedText(visits)}; not checked: ${listed(others)}`
}

export function receivedText(visits: readonly Visit[]): string {
  const answered = visits.filter(({ page }) => page?.status).sort((a, b) => a.page!.status! - b.page!.status!)
  const kinds = Map.groupBy(answered, ({ page }) =>
    page!.status! < 300 ? 'the start page of' : `status ${page!.status} for`,
  )
  return [...kinds].map(([kind, alike]) => `${kind} ${listed(alike.map(({ host }) => host))}`).join(', ')
}

function checkPage(alike: readonly Visit[], needsPage: boolean, worksElsewhere: boolean): CheckResult[] {
  const { host, edge, page, certificate, isStale } = alike[0]!
  if (page === undefined) return []
  const name = 'page'
  const { status, isLate } = page
  const about = printableText(page.about)
  const address = alike.map(visit => visit.edge.address).join(', ')
  if (isStale) {
    const hint = 'Its operator must empty that cache, and make it obey Cache-Control.'
    return [visitorsFail(name, frontFaultText('stale', address, host), hint)]
  }
  if (page.failure === 'redirect-loop' || page.failure === 'hanging-body')
    return [visitorsFail(name, `${host} ${outcomeText(page)} at ${address}`, siteHint)]
  if (isLate) {
    const hint = 'Its application may be starting. Run this command again.'
    return [unknown('readers', name, `${host} sends no page at ${address} within ${pageMs / 1000} s`, hint)]
  }
  if (status === null) {
    const port = `TCP port ${edge.httpsPort || edge.httpPort}`
    const hosts = listed(alike.map(visit => visit.host))
    // After a handshake, the port is open.
    const what = `DNS lists ${edge.address}, which does not answer${certificate ? '' : ` at ${port}`} for ${hosts}`
    const hint = certificate ? startHint(edge.address, edge.pid !== 0) : portHint(edge, port)
    return [visitorsFail(name, `${what} (${about})`, hint)]
  }
  if (page.isOffline && !needsPage) return [offlineResult(host)]
  if (page.isMaintenance)
    return [warning(name, `${host} is in maintenance`, 'To end it: inxt rule remove SITE maintenance')]
  // An origin may ask for payment too, so this is no proof of an unpaid site.
  if (status === 402 && !needsPage)
    return [warning(name, `${host} has status 402 at ${address}`, pageHint(page, edge.address, false))]
  if (status < (needsPage ? 400 : 500) || keepsOut.includes(status) || page.isUnrouted)
    return [ok(name, host)]
  const what = `${host} has status ${status} at ${address}${about && ` (${about})`}`
  return [visitorsFail(name, what, originHint(page) ?? pageHint(page, edge.address, worksElsewhere))]
}

const siteHint = 'Check the origin, function or application of the site. `inxt logs SITE` shows its errors.'

const offlineHint = 'Visitors get no page until you publish the site.'

export const offlineResult = (host: string): CheckResult =>
  visitorsFail('page', `the site of ${host} has no live version`, offlineHint)

/** Statuses sent by a site's access rules. */
const keepsOut = [401, 403, 429]

function pageHint(
  { status, lacksFiles, isOffline }: PageAnswer,
  address: string,
  worksElsewhere: boolean,
): string {
  if (status === 402) return 'If the edge is not paid for the site, `inxt account show` tells its owner why.'
  if (status === 404) return isOffline ? offlineHint : 'Does the site have an index.html?'
  if (status === 451)
    return "Status 451: the page is on the operator's deny list, unless a rule of the site sends this status."
  if (status !== null && status >= 500 && worksElsewhere)
    return `Other edges serve the page. ${doctorHint(address)}`
  if (lacksFiles)
    return 'The edges lack files of the site. Publish it again, or go back with `inxt rollback SITE`.'
  return siteHint
}
