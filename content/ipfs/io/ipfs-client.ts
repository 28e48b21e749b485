// Retrieves content from IPFS over HTTP: blocks and DAGs by CID, and the CID behind an IPNS key, a DNSLink or an ENS
// name. Blocks and IPNS records are verified, so no source is trusted. The caller caches blocks and names.
//
// Load this module with `await import`, because it brings the libraries for IPNS. (https://dnslink.dev/)

import { Resolver } from 'node:dns/promises'
import type { CID } from 'multiformats/cid'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault } from '../../../base/fault.ts'
import type { Guard } from '../../../base/io/public-address.ts'
import type { Sink } from '../../dag/block.ts'
import { formatCid, inlineBytes } from '../../dag/cid.ts'
import { findPathEnd } from '../../dag/resolve-path.ts'
import { walk } from '../../dag/walk-blocks.ts'
import {
  type ContentPath,
  formatContentPath,
  ipnsKeyOf,
  MissingDnslinkFault,
  parseContentPath,
} from '../content-path.ts'
import { BlockSources } from './block-sources.ts'
import { IpnsRecords } from './ipns-records.ts'
import { SourceRequests, urlsOf } from './source-requests.ts'

export interface IpfsSettings {
  readonly 'ipfs.gateways': string
  readonly 'ipfs.routers': string
  readonly 'ipfs.dnsServers': string
  readonly 'ipfs.timeoutMs': number
}

export interface IpfsOptions {
  readonly settings: IpfsSettings
  /** Applied to providers and redirect targets. */
  readonly guard: Guard
  /** Replaces `ipfs.dnsServers`. It returns no texts if the name has none, and rejects if the look-up failed. */
  readonly lookUpTxt?: (name: string) => Promise<readonly string[]>
  /** Without this function, names below `.eth` are not supported. */
  readonly resolveEns?: (name: string, signal: AbortSignal | undefined) => Promise<ContentPath>
}

export interface Resolution {
  readonly cid: CID
  /** Cache lifetime; infinite if no name was involved. */
  readonly ttlMs: number
  /** Content paths that led to the CID, beginning with the requested one. */
  readonly steps: readonly string[]
}

export interface DagOptions {
  /** Returns a verified block that the caller has already. */
  readonly find: (cid: CID) => Promise<Uint8Array | undefined>
  /** Receives every block once, also the found ones. */
  readonly put: Sink
  readonly bytesMax: number
  readonly blocksMax: number
  readonly signal?: AbortSignal
}

const namesMax = 8
/** Node.js does not return the TTL of TXT records, and ENS has none. */
const nameTtlMs = 60_000
const windowBlocks = 16

export class IpfsClient implements Disposable {
  private readonly options: IpfsOptions
  private readonly requests: SourceRequests
  private readonly sources: BlockSources
  private readonly records: IpnsRecords
  private readonly downloads = createSingleFlight<Uint8Array>()
  private readonly dns = new Resolver({ timeout: 2000, tries: 3 })

  /** Fault config/invalid. */
  constructor(options: IpfsOptions) {
    const { settings } = options
    const gateways = urlsOf(settings['ipfs.gateways'])
    const routers = urlsOf(settings['ipfs.routers'])
    this.options = options
    this.requests = new SourceRequests([...gateways, ...routers], options.guard, settings['ipfs.timeoutMs'])
    this.sources = new BlockSources(this.requests, gateways, routers)
    this.records = new IpnsRecords(this.requests, gateways, routers)
    try {
      if (settings['ipfs.dnsServers'] !== '') this.dns.setServers(settings['ipfs.dnsServers'].split(','))
    } catch (cause) {
      throw new Fault('config/invalid', `ipfs.dnsServers: ${(cause as Error).message}`, { cause })
    }
  }

  /** Providers are looked up by `root`, because most announce only roots. Fault content/missing. */
  async getBlock(cid: CID, root: CID, signal?: AbortSignal): Promise<Uint8Array> {
    const key = formatCid(root)
    const fetch = (stop: AbortSignal) => this.sources.fetch(cid, key, stop)
    return inlineBytes(cid) ?? this.downloads.join(`${key}/${formatCid(cid)}`, fetch, signal)
  }

  /** Fetches all blocks below `root`. Faults: content/missing, content/unsupported, bytes/*. */
  async getDag(root: CID, options: DagOptions): Promise<{ blocks: number; bytes: number }> {
    const { find, put, bytesMax, blocksMax, signal } = options
    let total = 0
    const visit = async (cid: CID): Promise<Uint8Array> => {
      const bytes = inlineBytes(cid) ?? (await find(cid)) ?? (await this.getBlock(cid, root, signal))
      total += bytes.length
      if (total > bytesMax)
        throw new Fault('bytes/too-large', `${formatCid(root)} has more than ${bytesMax} bytes`)
      await put({ cid, bytes })
      return bytes
    }
    const blocks = await walk({ root, visit, blocksMax, windowBlocks, ...(signal && { signal }) })
    return { blocks, bytes: total }
  }

  /** Uses the HTTP addresses among these multiaddresses as the providers of `root`. They must pass the guard. */
  addProviders(root: CID, multiaddrs: readonly string[]): void {
    this.sources.addProviders(formatCid(root), multiaddrs)
  }

  /**
   * Follows names until a CID, and then the path below it. Faults: content/missing if a name or the path does not
   * exist, net/unreachable if DNS fails, content/unsupported, bytes/malformed, and those of `resolveEns`.
   */
  async resolve(start: ContentPath, signal?: AbortSignal): Promise<Resolution> {
    let content = start
    let ttlMs = Number.POSITIVE_INFINITY
    const steps = [formatContentPath(content)]
    while (content.kind === 'ipns') {
      if (steps.length > namesMax)
        throw new Fault('bytes/malformed', `${steps[0]} leads through more than ${namesMax} names`)
      const next = await this.lookUp(content.name, signal)
      content = { ...next.target, path: [next.target.path, content.path].filter(Boolean).join('/') }
      ttlMs = Math.min(ttlMs, next.ttlMs)
      steps.push(formatContentPath(content))
    }
    const { cid: root, path } = content
    if (path === '') return { cid: root, ttlMs, steps }
    const end = await findPathEnd(cid => this.getBlock(cid, root, signal), { root, path })
    if (end === undefined) throw new Fault('content/missing', `${steps.at(-1)} does not exist`, checkSpelling)
    return { cid: end.cid, ttlMs, steps }
  }

  private async lookUp(name: string, signal?: AbortSignal): Promise<{ target: ContentPath; ttlMs: number }> {
    if (ipnsKeyOf(name) !== undefined) {
      const { value, ttlMs } = await this.records.fetch(name, signal)
      return { target: parseContentPath(value), ttlMs }
    }
    if (!name.endsWith('.eth')) return { target: await this.dnslinkOf(name), ttlMs: nameTtlMs }
    if (this.options.resolveEns === undefined) {
      throw new Fault(
        'content/unsupported',
        `${name} is an ENS name, and no Ethereum endpoint is set for ENS`,
        {
          hint: 'Specify an endpoint for ENS, or use the CID of the name.',
        },
      )
    }
    return { target: await this.options.resolveEns(name, signal), ttlMs: nameTtlMs }
  }

  private async dnslinkOf(domain: string): Promise<ContentPath> {
    const name = `_dnslink.${domain}`
    const texts = await (this.options.lookUpTxt?.(name) ?? this.lookUpTxt(name))
    // Of several records, the specification uses the first in alphabetical order.
    const [text] = texts.filter(text => /^dnslink=\/ip[fn]s\//.test(text)).sort()
    if (text === undefined) throw new MissingDnslinkFault(domain, checkSpelling)
    return parseContentPath(text.slice('dnslink='.length).trim())
  }

  private async lookUpTxt(name: string): Promise<string[]> {
    try {
      return (await this.dns.resolveTxt(name)).map(strings => strings.join(''))
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException
      if (code === 'ENOTFOUND' || code === 'ENODATA') return []
      throw new Fault('net/unreachable', `The look-up of ${name} failed: ${code}`, { cause })
    }
  }

  [Symbol.dispose](): void {
    this.requests[Symbol.dispose]()
    this.dns.cancel()
  }
}

const checkSpelling = { meaning: 'Nothing is published there.', hint: 'Check the spelling.' }
