// The origin of the proxied sites. Its pages may be cached for a year, so only a purge shows a change.

import { once } from 'node:events'
import { createServer } from 'node:http'

/** Returns the page of each host, which the caller changes. */
export async function openOrigin(address: string, stack: AsyncDisposableStack): Promise<Map<string, string>> {
  const pages = new Map<string, string>()
  const server = createServer((request, response) => {
    response.setHeader('cache-control', 'max-age=31536000').end(pages.get(request.headers.host ?? ''))
  })
  await once(server.listen(80, address), 'listening')
  stack.defer(() => server.close().closeAllConnections())
  return pages
}
