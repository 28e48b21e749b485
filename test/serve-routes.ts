// Serves routes as an edge does, without the rest of an edge.

import { once } from 'node:events'
import { createServer } from 'node:http'
import { isFault } from '../base/fault.ts'
import type { Route, Routes } from '../edge/dependencies.ts'

export async function serveRoutes(
  routes: Routes,
  address: string,
  port: number,
  stack: AsyncDisposableStack,
): Promise<void> {
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://edge')
    const route = routes[`${request.method} ${pathname}`] as Route
    const asked = {
      params: {},
      query: searchParams,
      fields: [],
      body: request,
      client: address,
      receivedAt: Date.now(),
    }
    const signal = AbortSignal.timeout(60_000)
    const answer = await route.answer({ ...asked, signal }).catch(error => {
      if (!isFault(error)) throw error
      return { status: 400, json: { code: error.code, what: error.message } }
    })
    response.writeHead(answer.status)
    if ('encoded' in answer) response.end(answer.encoded)
    else response.end(JSON.stringify('json' in answer ? answer.json : undefined))
  })
  server.listen(port, address)
  await once(server, 'listening')
  stack.defer(async () => {
    server.closeAllConnections()
    server.close()
  })
}
