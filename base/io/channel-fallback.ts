// Sends a request to the HTTP port of an edge, and again over the encrypted channel if the edge needs credentials.

import type { Duplex } from 'node:stream'
import { LRUCache } from 'lru-cache'
import type { HttpClient, HttpRequestOptions, HttpResponse } from './http-client.ts'

export interface ChannelWay {
  readonly connect: () => Promise<Duplex>
}

/** `wayOf` returns undefined if the caller has no credentials. */
export type RequestWithFallback = (
  url: string,
  options: HttpRequestOptions,
  wayOf: () => ChannelWay | undefined,
) => Promise<HttpResponse>

/** After a refusal, requests go straight to the channel for this long: the blocks of a version come together. */
const refusedMs = 10_000
const edgesMax = 1000

export function withChannelFallback(client: HttpClient): RequestWithFallback {
  const refusing = new LRUCache<string, true>({ max: edgesMax, ttl: refusedMs })
  return async (url, options, wayOf) => {
    const origin = url.slice(0, url.indexOf('/', 'http://'.length))
    const plain = refusing.has(origin) ? undefined : await client.request(url, options)
    if (plain !== undefined && plain.status !== 403) return plain
    const way = wayOf()
    if (way === undefined) return plain ?? client.request(url, options)
    if (plain !== undefined) refusing.set(origin, true)
    return client.request(url, { ...options, connect: way.connect })
  }
}
