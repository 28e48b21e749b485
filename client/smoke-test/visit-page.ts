// Finds out what a visitor gets for one page at one edge, after the site's own redirects.

import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { openTcp, startTls } from '../../base/io/https-proxy.ts'
import { isSafeToRequest } from '../../base/smoke-test-paths.ts'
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
  return followRedirects(page, (path, isSecure) =>
    (overHttps || isSecure) && edge.httpsPort
      ? requestOverHttps(edge, page.host, path, totalMs)
      : requestPage(edge, page.host, path, '', { totalMs }),
  )
}

/** Follows redirects within the host. One to the site's own HTTPS address says nothing about the page. */
export async function followRedirects(
  { host, path }: Page,
  request: (path: string, isSecure: boolean) => Promise<PageAnswer>,
): Promise<PageAnswer> {
  let isSecure = false
  for (let redirects = 0; ; redirects++) {
    const answer = await request(path, isSecure)
    const next = answer.location && URL.parse(answer.location, `http://${host}${path}`)
    if (!next || next.hostname !== host || next.search !== '' || redirects === redirectsMax) return answer
    if (next.pathname !== path && !isSafeToRequest(next.pathname)) return answer
    isSecure ||= next.protocol === 'https:'
    path = next.pathname
  }
}

async function requestOverHttps(
  edge: EdgeEndpoint,
  host: string,
  path: string,
  totalMs: number,
): Promise<PageAnswer> {
  const { address, httpPort, httpsPort = 443 } = edge
  const signal = AbortSignal.timeout(totalMs)
  try {
    // Nothing secret is sent, and a private network may have an authority that this machine does not know.
    const options = { servername: host, ALPNProtocols: ['http/1.1'], rejectUnauthorized: false }
    const stream = await startTls(await openTcp(address, httpsPort, signal), options, signal)
    return await requestPage({ address, httpPort }, host, path, '', { stream, totalMs })
  } catch (error) {
    return { status: null, about: `HTTPS fails: ${(error as Error).message}` }
  }
}
