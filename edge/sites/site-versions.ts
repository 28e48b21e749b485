// What is known about versions of sites: the entries of their folders, and the files that answer their paths.
//
// A version never changes, so nothing here expires. SIEVE bounds the memory, and keeps the paths that visitors request
// again while somebody invents new ones.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { seededHash } from '../../base/seeded-hash.ts'
import { createSieve, type Sieve } from '../../base/sieve-cache.ts'
import type { Content, Resolved, Site } from '../dependencies.ts'
import { detachedString } from '../semantics/detached-string.ts'
import { memoryBytesOf, type SiteFile } from './site-file.ts'

/** Enough for about 10,000 files. */
export const filesBytesDefault = 24 * 1024 * 1024
/** Enough for about 7,000 paths. */
const pathsBytesMax = 4 * 1024 * 1024
/** Longer paths are resolved for each request. */
const keyCharactersMax = 512
/** Further files are kept at their second request, because a crawler's would only burden the garbage collector. */
export const keptAtOnceMax = 4096
/** First requests that are remembered. Their table has eight times as many places, so that few share one. */
const marksMax = 65_536

export class SiteVersions {
  readonly #content: Pick<Content, 'resolve' | 'resolveNow'>
  readonly #files: Sieve<SiteFile>
  readonly #paths = createSieve<Resolved>({ bytesMax: pathsBytesMax, bytesOf: () => 300 })
  #clearings = 0
  #marks: Uint8Array | undefined
  #markCount = 0

  constructor(content: Pick<Content, 'resolve' | 'resolveNow'>, filesBytesMax = filesBytesDefault) {
    this.#content = content
    this.#files = createSieve({ bytesMax: filesBytesMax, bytesOf: ({ plain }) => memoryBytesOf(plain) })
  }

  /** Changes whenever the site has another version, and with `clear`. */
  versionOf({ label, root, sequence }: Site): string {
    return `${label} ${root} ${sequence} ${this.#clearings}`
  }

  /** `address` contains every part of the URL that the rules of the site depend on. */
  file(site: Site, address: string): SiteFile | undefined {
    const file = this.#files.get(address, site.label)
    return file?.site.root === site.root && file.site.sequence === site.sequence ? file : undefined
  }

  /** Replaces the file of an earlier version. A file that was found before the last `clear` is not kept. */
  keep(file: SiteFile, address: string, version: string): void {
    const { label } = file.site
    const isCurrent = version === this.versionOf(file.site)
    if (address.length <= keyCharactersMax && isCurrent && this.#admits(address, label))
      this.#files.set(detachedString(address), file, label)
  }

  #admits(address: string, label: string): boolean {
    if (this.#files.usage().entries < keptAtOnceMax || this.#files.has(address, label)) return true
    const marks = (this.#marks ??= new Uint8Array(8 * marksMax))
    const place = (seededHash(address, seededHash(label, 0)) >>> 0) % marks.length
    if (marks[place] === 1) return true
    if (++this.#markCount % marksMax === 0) marks.fill(0)
    marks[place] = 1
    return false
  }

  /** Returns what `Content.resolve` returns, synchronously if this machine has the blocks. */
  resolve(
    root: string,
    path: string,
    request: { readonly signal: AbortSignal },
  ): Resolved | Promise<Resolved> {
    const known = this.#paths.get(path, root)
    if (known !== undefined) return known
    const clearings = this.#clearings
    const content = this.#content
    return andThen(content.resolveNow?.(root, path) ?? content.resolve(root, path, request.signal), found => {
      // Files are kept with their header fields instead.
      if (found.kind !== 'file' && path.length <= keyCharactersMax && clearings === this.#clearings)
        this.#paths.set(detachedString(path), found, detachedString(root))
      return found
    })
  }

  /** Forgets everything, because content that was served may now be refused. */
  clear(): void {
    this.#clearings++
    this.#files.shrink(0)
    this.#paths.shrink(0)
  }
}
