// Fetches verified blocks from trustless gateways, and from the HTTP providers that delegated routing names.
//
// Sources are asked in turn: the one that delivered the last block of the same root, the gateways, then the providers.
// The next source is asked when one fails or stalls. Sources that failed or were overtaken are asked last for a while,
// so a silent or lying source costs one retry and not one for each block.
// (https://specs.ipfs.tech/http-gateways/trustless-gateway/, https://specs.ipfs.tech/routing/http-routing-v1/)

import { multiaddrToUri } from '@multiformats/multiaddr-to-uri'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import * as v from 'valibot'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { within } from '../../../base/concurrency/within.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { blockBytesMax, verifiedBlock } from '../../dag/block.ts'
import { formatCid } from '../../dag/cid.ts'
import { askAll, failureOf, type SourceRequests } from './source-requests.ts'

/** A source stalls if it sends less than `progressBytes` in this time. */
const stallMs = 2000
const progressBytes = 16 * 1024
const demotedMs = 10 * 60_000
/** Routers are asked again soon if they knew no provider. */
const providersKeptMs = { some: 5 * 60_000, none: 5000 }
/** Per router, so that a dishonest one cannot displace the providers of the others. */
const providersMax = 6
const routingBytesMax = 1024 * 1024
const rememberedMax = 2500

const providerList = v.object({
  Providers: v.nullish(v.array(v.object({ Addrs: v.nullish(v.array(v.string()), []) })), []),
})

export class BlockSources {
  private readonly requests: SourceRequests
  private readonly gateways: readonly string[]
  private readonly routers: readonly string[]
  private readonly lookups = createSingleFlight<readonly string[]>()
  private readonly lastSourceOfRoot = new LRUCache<string, string>({ max: rememberedMax })
  private readonly demoted = new LRUCache<string, true>({ max: rememberedMax, ttl: demotedMs })
  private readonly providersOfRoot = new LRUCache<string, readonly string[]>({ max: rememberedMax })

  constructor(requests: SourceRequests, gateways: readonly string[], routers: readonly string[]) {
    this.requests = requests
    this.gateways = gateways
    this.routers = routers
  }

  /** Fault content/missing, which names the failure of each source. */
  async fetch(cid: CID, root: string, signal: AbortSignal): Promise<Uint8Array> {
    const done = new AbortController()
    const stop = AbortSignal.any([signal, done.signal])
    const delivered = Promise.withResolvers<Uint8Array>()
    const failures: string[] = []
    const attempts = new Map<string, Promise<void>>()

    const attempt = async (source: string, onProgress: (bytes: number) => void): Promise<void> => {
      try {
        const request = {
          accept: 'application/vnd.ipld.raw',
          bytesMax: blockBytesMax,
          signal: stop,
          onProgress,
        }
        const body = await this.requests.get(`${source}/ipfs/${formatCid(cid)}?format=raw`, request)
        // The copy does not keep Node's pool of small buffers alive in a cache.
        delivered.resolve(verifiedBlock(cid, new Uint8Array(body)).bytes)
        this.lastSourceOfRoot.set(root, source)
        this.demoted.delete(source)
        done.abort()
      } catch (error) {
        failures.push(failureOf(source, error))
        if (!signal.aborted && !isFault(error, 'content/missing')) this.demoted.set(source, true)
      }
    }

    const askInTurn = async (): Promise<never> => {
      for await (const source of this.sourcesOf(root, failures, stop)) {
        if (attempts.has(source)) continue
        let bytes = 0
        const running = attempt(source, more => (bytes += more))
        attempts.set(source, running)
        do {
          bytes = 0
          await within(
            realClock,
            stallMs,
            running.then(() => (bytes = 0)),
          )
          stop.throwIfAborted()
        } while (bytes >= progressBytes)
      }
      await Promise.all(attempts.values())
      signal.throwIfAborted()
      throw notDelivered(cid, failures)
    }

    return Promise.race([delivered.promise, askInTurn()]).finally(() => done.abort())
  }

  /** Uses these multiaddresses as the providers of a root, in place of those that routers know. */
  addProviders(root: string, multiaddrs: readonly string[]): void {
    const urls = httpUrlsOf(multiaddrs).slice(0, providersMax)
    if (urls.length > 0) this.providersOfRoot.set(root, urls, { ttl: providersKeptMs.some })
  }

  /** Sources repeat. The routers are asked only when the gateways did not deliver. */
  private async *sourcesOf(root: string, failures: string[], signal: AbortSignal): AsyncGenerator<string> {
    const isTrusted = (source: string): boolean => !this.demoted.has(source)
    const last = this.lastSourceOfRoot.get(root)
    const first = last === undefined ? this.gateways : [last, ...this.gateways]
    yield* first.filter(isTrusted)
    const lookup = this.lookups.join(root, stop => this.providersOf(root, failures, stop), signal)
    // Silent routers must not keep a gateway from being asked that failed once.
    const early = (await within(realClock, stallMs, lookup)) ?? []
    yield* early.filter(isTrusted)
    yield* first
    yield* await lookup
  }

  private async providersOf(
    root: string,
    failures: string[],
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const known = this.providersOfRoot.get(root)
    if (known !== undefined) return known
    const ask = async (router: string, signal: AbortSignal): Promise<string[]> => {
      const url = `${router}/routing/v1/providers/${root}?filter-addrs=http,https`
      const body = await this.requests.get(url, {
        accept: 'application/json',
        bytesMax: routingBytesMax,
        signal,
      })
      const { Providers } = v.parse(providerList, JSON.parse(body.toString()))
      const urls = Providers.flatMap(({ Addrs }) => httpUrlsOf(Addrs).slice(0, 2)).slice(0, providersMax)
      if (urls.length === 0) throw new Fault('content/missing', 'it knows no HTTP provider')
      return urls
    }
    const urls = (await askAll(this.routers, ask, failures, signal)).flat()
    this.providersOfRoot.set(root, urls, {
      ttl: urls.length > 0 ? providersKeptMs.some : providersKeptMs.none,
    })
    return urls
  }
}

function httpUrlsOf(multiaddrs: readonly string[]): string[] {
  return multiaddrs.flatMap(multiaddr => {
    if (multiaddr.length > 400 || !/\/https?(\/|$)/.test(multiaddr)) return []
    try {
      return [multiaddrToUri(multiaddr)]
    } catch {
      return []
    }
  })
}

function notDelivered(cid: CID, failures: readonly string[]): Fault {
  const reasons = failures.length === 0 ? 'no gateway or provider is known' : failures.join('; ')
  return new Fault('content/missing', `No source delivered the block ${formatCid(cid)} (${reasons})`, {
    hint: 'Check that an IPFS node still has the content, and name a gateway that reaches this node.',
  })
}
