// The origin of the proxied sites. Its responses may be cached for a year, so only a purge shows a change.

import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'

export class Origin {
  /** The start page of each host. */
  readonly pages = new Map<string, string>()
  /** Bodies below /files/, by path. The tag of each is the name of its folder. A missing one is an outage. */
  readonly files = new Map<string, Buffer>()

  static async open(address: string, stack: AsyncDisposableStack): Promise<Origin> {
    const origin = new Origin()
    const server = createServer((request, response) => origin.#answer(request, response))
    await once(server.listen(80, address), 'listening')
    stack.defer(() => server.close().closeAllConnections())
    return origin
  }

  #answer({ url = '', method, headers }: IncomingMessage, response: ServerResponse): void {
    const cacheable = { 'cache-control': 'max-age=31536000' }
    const [folder, file] = [url.split('/').at(-2)!, this.files.get(url)]
    const user = headers.cookie ?? headers['client-id'] ?? 'nobody'
    if (url === '/account') response.writeHead(200, cacheable).end(user)
    else if (url === '/avatar.png')
      response
        .writeHead(200, {
          ...cacheable,
          'content-type': 'image/png',
          'last-modified': new Date(0).toUTCString(),
        })
        .end(user)
    else if (!url.startsWith('/files/'))
      response.setHeaders(new Headers(cacheable)).end(this.pages.get(headers.host ?? ''))
    else if (file === undefined) response.writeHead(503).end()
    else if (method === 'POST') response.writeHead(204).end()
    else {
      response.writeHead(200, { ...cacheable, 'cache-tag': folder, 'content-length': file.length })
      if (folder === 'stalled') response.write(file.subarray(0, 0.75 * file.length))
      else response.end(file)
    }
  }
}
