// DNS over HTTPS (RFC 8484): one connection with HTTP/2, or a few with HTTP/1.1 if the server lacks that.

import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { createHttpClient, type HttpRequestOptions, type HttpResponse } from '../../../base/io/http-client.ts'
import { Http2Client } from '../../../base/io/pinned/http2-client.ts'
import { queryPacket, replyTo } from '../../../resolver/delegation/io/query-packet.ts'
import { tcpForm } from '../../../resolver/delegation/known-server.ts'
import { messageMedia } from '../../../resolver/doh/doh-message.ts'
import { type ForwarderServer, urlHost } from '../parse-forwarders.ts'
import { idleMs, queryOptions } from '../query-forwarders.ts'
import type { Dial } from './dial-forwarder.ts'
import { type Connection, NotBegun } from './forwarder-connection.ts'

type Client = Pick<Http2Client, 'isUsable' | 'request' | 'retire'>

/** Placeholder: `dial` opens the connections with TLS, and the field Host names the server. */
const origin = 'http://forwarder'
const connectionsMax = 8
/** Servers allow at least so many streams (RFC 9113 §6.5.2). More would wait behind the queries for dead domains. */
const streamsMax = 100
const versionNotSupported = 505

export async function openHttpsConnection(
  { host, port, path }: ForwarderServer,
  dial: Dial,
): Promise<Connection> {
  const socket = (await dial(['h2', 'http/1.1'])) as TLSSocket
  const client: Client = socket.alpnProtocol === 'h2' ? new Http2Client(socket) : new Http1Pool(socket, dial)
  const authority = `${urlHost(host.replace(/%.*/, ''))}${port === 443 ? '' : `:${port}`}`
  const headers = { host: authority, 'content-type': messageMedia, accept: messageMedia }
  return {
    get isUsable() {
      return client.isUsable && !(client instanceof Http2Client && client.streams >= streamsMax)
    },
    async ask(name, type, signal) {
      // RFC 8484 §4.1 recommends id 0 for HTTP caches; a random one does not help an answer that TLS protects.
      const body = queryPacket(name, type, queryOptions, tcpForm).fill(0, 0, 2)
      const response = await client.request(origin, path, {
        method: 'POST',
        headers,
        body,
        bytesMax: 65_535,
        signal,
      })
      if (response === undefined) throw new NotBegun()
      if (response.status !== 200) return `answers with HTTP status ${response.status}`
      const answer = response.body && replyTo(body, response.body, false)
      return typeof answer === 'object' ? answer : 'answers with something other than a DNS message'
    },
    retire: () => client.retire(),
  }
}

class Http1Pool implements Client {
  isUsable = true
  readonly #client = createHttpClient({ connectionsMax, idleConnectionMs: idleMs })
  readonly #dial: Dial
  #first: Socket | undefined
  #requests = 0

  constructor(first: Socket, dial: Dial) {
    this.#first = first
    this.#dial = dial
  }

  async request(origin: string, path: string, options: HttpRequestOptions): Promise<HttpResponse> {
    this.#requests++
    try {
      const response = await this.#client.request(origin + path, {
        ...options,
        connect: () => this.#connect(),
      })
      // The server may have changed to HTTP/2.
      if (response.status === versionNotSupported) this.isUsable = false
      return response
    } catch (error) {
      if (options.signal?.aborted !== true) this.isUsable = false
      throw error
    } finally {
      this.#requests--
      if (!this.isUsable) this.retire()
    }
  }

  retire(): void {
    this.isUsable = false
    if (this.#requests > 0) return
    this.#first?.destroy()
    this.#client.close()
  }

  async #connect(): Promise<Socket> {
    const first = this.#first
    this.#first = undefined
    return first ?? this.#dial(['http/1.1'])
  }
}
