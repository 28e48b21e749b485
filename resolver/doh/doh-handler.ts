// DNS over HTTPS (RFC 8484) as a function from a request to a response: GET, POST and the JSON view.
//
// The HTTP server belongs to edge/io; daemon/dns/doh-server.ts connects the two.

import type { RespondLater } from '../io/serve-options.ts'
import { messageBytesMax } from '../wire/writer.ts'
import {
  freshnessS,
  isRejection,
  mediaOf,
  messageMedia,
  queryFromGet,
  type Rejection,
} from './doh-message.ts'
import { jsonMedia, jsonView, queryFromWords } from './json-answer.ts'

export interface DohRequest {
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly contentType: string | undefined
  readonly body: AsyncIterable<Uint8Array>
  /** IP address. */
  readonly client: string
}

export interface DohResponse {
  readonly status: number
  readonly fields: readonly (readonly [name: string, value: string])[]
  readonly body: Uint8Array
}

/** Clients use the path of the examples in RFC 8484 by default. */
const path = '/dns-query'

interface DohQuery {
  readonly packet: Uint8Array | Rejection
  readonly media: typeof messageMedia | typeof jsonMedia
}

export function createDohHandler({ respond }: { readonly respond: RespondLater }) {
  const responseOf = (message: Uint8Array | undefined, media: DohQuery['media']): DohResponse => {
    if (message === undefined) return rejected({ status: 400, reason: 'not a DNS query' })
    const body = media === jsonMedia ? Buffer.from(jsonView(message)) : message
    const fields = [
      ['Content-Type', media],
      ['Content-Length', String(body.length)],
      ['Cache-Control', `max-age=${freshnessS(message)}`],
      // DNS answers are public, so scripts of any page may read them.
      ['Access-Control-Allow-Origin', '*'],
    ] as const
    return { status: 200, fields, body }
  }
  const answer = ({ packet, media }: DohQuery, client: string): DohResponse | Promise<DohResponse> => {
    if (isRejection(packet)) return rejected(packet)
    const message = respond(packet, { address: client, port: 0 }, 'https')
    if (message instanceof Promise) return message.then(late => responseOf(late, media))
    return responseOf(message, media)
  }
  return (request: DohRequest): DohResponse | Promise<DohResponse> => {
    const query = queryFromHead(request)
    if (query !== 'in body') return answer(query, request.client)
    return queryFromBody(request.body).then(packet => answer({ packet, media: messageMedia }, request.client))
  }
}

function queryFromHead({ method, target, contentType }: DohRequest): DohQuery | 'in body' {
  const reject = (status: Rejection['status'], reason: string): DohQuery => {
    return { packet: { status, reason }, media: messageMedia }
  }
  const mark = target.indexOf('?')
  if ((mark < 0 ? target : target.slice(0, mark)) !== path) return reject(404, `DNS over HTTPS is at ${path}`)
  if (method === 'GET' || method === 'HEAD') {
    const parameters = new URLSearchParams(mark < 0 ? '' : target.slice(mark + 1))
    return parameters.has('dns')
      ? { packet: queryFromGet(parameters), media: messageMedia }
      : { packet: queryFromWords(parameters), media: jsonMedia }
  }
  if (method !== 'POST') return reject(405, 'use GET or POST')
  if (mediaOf(contentType) !== messageMedia) return reject(415, `the content type must be ${messageMedia}`)
  return 'in body'
}

async function queryFromBody(body: AsyncIterable<Uint8Array>): Promise<Uint8Array | Rejection> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body) {
    bytes += chunk.length
    if (bytes > messageBytesMax)
      return { status: 413, reason: `a DNS message has at most ${messageBytesMax} bytes` }
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

function rejected({ status, reason }: Rejection): DohResponse {
  const body = Buffer.from(`${reason}\n`)
  const allow = status === 405 ? ([['Allow', 'GET, HEAD, POST']] as const) : []
  const type = ['Content-Type', 'text/plain; charset=utf-8'] as const
  return { status, fields: [...allow, type, ['Content-Length', String(body.length)]], body }
}
