// Finds out what a visitor gets for one page at one edge, after the site's own redirects.

import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { openTcp, startTls } from '../../base/io/https-proxy.ts'
import { visitedAt } from '../../base/io/own-edge.ts'
import { redirectToFollow } from '../../base/smoke-test-paths.ts'
import type { Page } from './choose-pages.ts'
import { type PageAnswer, pageMs, requestPage } from './request-page.ts'

const redirectsMax = 3

/** `overHttps` uses the edge's HTTPS port, if it has one, in place of the connection for commands. Never throws. */
export function visitPage(
  edge: EdgeEndpoint,
  page: Page,
  overHttps = false,
  totalMs = pageMs,
): Promise<PageAnswer> {
  const request = (path: string, isSecure: boolean): Promise<PageAnswer> =>
    (overHttps || isSecure) && edge.httpsPort
      ? requestOverHttps(edge, page.host, path, totalMs)
      : requestPage(edge, page.host, path, '', { totalMs })
  return followRedirects(page, request, { findsLoops: Boolean(edge.httpsPort) })
}

/**
 * Follows redirects within the host. One to the site's own HTTPS address says nothing about the page. `findsLoops`
 * needs a `request` that really uses HTTPS, and reports cookies.
 */
export async function followRedirects(
  { host, path }: Page,
  request: (path: string, isSecure: boolean) => Promise<PageAnswer>,
  { findsLoops = false } = {},
): Promise<PageAnswer> {
  let isSecure = false
  const securePaths = new Set<string>()
  for (let redirects = 0; ; redirects++) {
    const answer = await request(path, isSecure)
    const next = redirectToFollow(`${isSecure ? 'https' : 'http'}://${host}${path}`, answer.location)
    if (next === undefined) return answer
    if (isSecure && next.protocol === 'https:' && !answer.setsCookie) securePaths.add(path)
    else securePaths.clear()
    if (findsLoops && securePaths.has(next.pathname)) return { ...answer, isLoop: true }
    if (redirects === redirectsMax) return answer
    isSecure ||= next.protocol === 'https:'
    path = next.pathname
  }
}

function requestOverHttps(
  { address, httpPort, httpsPort = 443 }: EdgeEndpoint,
  host: string,
  path: string,
  totalMs: number,
): Promise<PageAnswer> {
  // Nothing secret is sent, and a private network may have an authority that this machine does not know.
  const options = { servername: host, ALPNProtocols: ['http/1.1'], rejectUnauthorized: false }
  const connect = async () => {
    const signal = AbortSignal.timeout(totalMs)
    try {
      const visited = visitedAt(address, httpsPort)
      return await startTls(await openTcp(visited.host, visited.port, signal), options, signal)
    } catch (error) {
      throw new Error(`HTTPS fails: ${(error as Error).message}`)
    }
  }
  return requestPage({ address, httpPort }, host, path, '', { connect, totalMs })
}
