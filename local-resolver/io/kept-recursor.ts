// The recursor that the settings describe, with a cache that outlives the process.
//
// The cache is saved only at the end: it has many megabytes, and would wear out an SD card.

import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { TrustAnchor } from '../../resolver/dnssec/verify-signatures.ts'
import { fingerprintOf, loadCache, saveCache } from '../recursive/io/cache-file.ts'
import { NetworkRecursor, type Surroundings } from '../recursive/io/network-recursor.ts'
import { forwardRules, parseForwarder } from '../recursive/parse-forwarders.ts'
import { domainOf, forwardedDomains, type ResolverSettings } from '../resolver-settings.ts'

/** Values that are fixed for the life of the process. */
export interface RecursionBase {
  readonly roots: readonly string[]
  readonly serverPort: number
  readonly anchors: readonly TrustAnchor[]
  readonly folder: string
  /** File that persists the cache across restarts. */
  readonly cacheFile: string | undefined
}

/** Returns a text that differs if the settings need another recursor. */
export function recursionKey(settings: ResolverSettings): string {
  const { forward, fallback, router, negativeTrustAnchor, cacheMb, staleHours } = settings
  return JSON.stringify([forward, fallback, router, negativeTrustAnchor, cacheMb, staleHours])
}

export class KeptRecursor implements AsyncDisposable {
  readonly recursor: NetworkRecursor
  readonly #file: string | undefined
  readonly #fingerprint: Uint8Array
  readonly #warn: (error: unknown) => void
  #isLoaded = false

  /** Faults: input/invalid, name/invalid. */
  constructor(settings: ResolverSettings, base: RecursionBase, surroundings: Surroundings) {
    const { roots, serverPort, anchors } = base
    const plain = settings.fallback.map(parseForwarder).find(({ kind }) => kind !== 'tls' && kind !== 'https')
    if (plain !== undefined) {
      const hint = 'For example tls://9.9.9.9#dns.quad9.net or https://dns.quad9.net/dns-query'
      throw new Fault('input/invalid', `--fallback ${plain.label}: must be an encrypted forwarder`, { hint })
    }
    const forwards = forwardRules(settings.forward)
    // Private zones are rarely signed, and the public parent proves that they do not exist.
    const negativeAnchors = [...settings.negativeTrustAnchor.map(domainOf), ...forwardedDomains(settings)]
    const options = {
      roots,
      serverPort,
      forwards,
      fallbacks: settings.fallback,
      routerUse: settings.router,
      anchors,
      anchorFile: join(base.folder, 'anchors.json'),
      negativeAnchors,
      cacheBytesMax: settings.cacheMb * 1024 * 1024,
      staleMaxS: settings.staleHours * 3600,
    }
    this.recursor = new NetworkRecursor(options, surroundings)
    this.#file = base.cacheFile
    this.#fingerprint = fingerprintOf([
      roots,
      forwards,
      anchors.map(({ zone, ds }) => [zone, toHex(ds)]),
      negativeAnchors,
    ])
    this.#warn = error => {
      if (!isFault(error)) throw error
      surroundings.log.warn({ what: error.message }, 'the cache is not kept across restarts')
    }
  }

  async start(): Promise<void> {
    if (this.#file !== undefined)
      await loadCache(this.#file, this.recursor.store, this.#fingerprint).catch(this.#warn)
    this.#isLoaded = true
    await this.recursor.start()
  }

  async save(): Promise<void> {
    if (this.#file === undefined || !this.#isLoaded) return
    await saveCache(this.#file, this.recursor.store, this.#fingerprint).catch(this.#warn)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.recursor.close()
    await this.save()
  }
}
