// An origin with one-time links and actions behind GET. It knows which requests a visitor has sent, and reports others.

import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'

/** Longer than an edge's patience with a slow response. */
const slowMs = 6000

export class ControlPanel {
  readonly url: string
  /** Whether every request gets status 502, as from a web server whose application restarts. */
  isRestarting = false
  /** Statuses of the documents below /documents/, by path. Edges may store one for a second. */
  readonly documents = new Map<string, number>()
  /** Whether the shield may be dead or stalled. Another edge then repeats a request that it has sent. */
  mayLoseShield = (): boolean => false
  readonly counts = { visits: 0, ownRequests: 0 }
  /** Values of `X-Visit` of the requests that are under way, each with the edge that has delivered it, if any. */
  readonly #expected = new Map<string, string | undefined>()
  /** Requests that first arrived during a fault. The copy of a stalled shield may still follow the response. */
  readonly #endangered = new Set<string>()
  readonly #visitors: readonly string[]
  readonly #onUnasked: (what: string) => void
  #serial = 0

  /** `visitors` are the addresses of all visitors. */
  constructor(url: string, visitors: readonly string[], onUnasked: (what: string) => void) {
    this.url = url
    this.#visitors = visitors
    this.#onUnasked = onUnasked
  }

  async listen(stack: AsyncDisposableStack): Promise<void> {
    const { hostname, port } = new URL(this.url)
    const server = createServer((request, response) => {
      this.#judge(request)
      this.#answer(request.url!, response)
    })
    await once(server.listen(Number(port), hostname), 'listening')
    stack.defer(() => server.close().closeAllConnections())
  }

  /** The request may arrive once, and only until the visitor has a response. */
  async expect<T>(send: (headers: Readonly<Record<string, string>>) => Promise<T>): Promise<T> {
    const visit = `${++this.#serial}`
    this.#expected.set(visit, undefined)
    const response = await send({ 'x-visit': visit })
    if (!this.#endangered.has(visit)) this.#expected.delete(visit)
    return response
  }

  #isExpected(visit: string, sender: string): boolean {
    const first = this.#expected.get(visit)
    const mayRepeat = this.mayLoseShield() || this.#endangered.has(visit)
    if (first !== undefined) return first !== sender && mayRepeat && this.#expected.delete(visit)
    if (!this.#expected.has(visit)) return false
    this.#expected.set(visit, sender)
    if (mayRepeat) this.#endangered.add(visit)
    return true
  }

  #judge({ method, url = '', headers, socket }: IncomingMessage): void {
    if (this.#isExpected(`${headers['x-visit']}`, socket.remoteAddress!)) return void this.counts.visits++
    this.counts.ownRequests++
    const client = `${headers['x-forwarded-for']}`.split(',')[0]!
    const request = `${method} ${url} from ${headers['user-agent']} at ${socket.remoteAddress}`
    if (url !== '/' && !this.documents.has(url)) this.#onUnasked(`${request}, which no visitor has sent`)
    else if (this.#visitors.includes(client) || /^(127\.|::1$)/.test(client))
      this.#onUnasked(`${request}, which claims the address ${client}`)
  }

  #answer(url: string, response: ServerResponse): void {
    const status = this.documents.get(url)
    response.setHeader('content-type', 'text/html')
    response.setHeader('cache-control', status === 200 ? 'max-age=1' : 'no-store')
    if (this.isRestarting) response.writeHead(502).end('Bad Gateway')
    else if (status === 200) response.setHeader('etag', '"1"').end(`content of ${url}`)
    else if (status !== undefined) response.writeHead(status, { location: '/' }).end()
    else if (url.includes('slow')) setTimeout(() => response.end('done'), slowMs).unref()
    else response.end('done')
  }
}
