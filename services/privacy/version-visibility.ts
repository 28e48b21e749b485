// Decides which versions of a team's sites anybody may read by hash.
//
// A version is public if it is live, or a preview from before the network became a team, and nothing in it or in the
// live version or the rules of its site needs protection. If it has rule files, only its pages are public, and its
// blocks are for keys with a right to its site. Zones need a key too.

import * as v from 'valibot'
import { validFileText } from '../../base/bytes.ts'
import { boundedCache } from '../../base/cache-bound.ts'
import { isFault } from '../../base/fault.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { settingsFiles } from '../../edge/sites/rule-files.ts'
import { restricts } from '../../edge/sites/unguarded-rewrites.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { findEarlierCode } from '../../registry-contract/signed/earlier-code.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { optionsBytesMax } from '../function-files/options-file.ts'
import type { SiteFiles } from '../site-files.ts'

export interface VersionSources {
  /** Returns each name with the root that it points to. */
  readonly sites: () => Iterable<readonly [label: string, root: string | undefined]>
  readonly notesOf: (label: string) => readonly (VersionNote & { readonly by?: string })[]
  readonly zones: () => Iterable<string>
  /** Whether the rules of a site keep visitors out, or are unknown. */
  readonly isRestricted: (label: string) => boolean
  /** Previews with an earlier date are public. */
  readonly convertedAt: () => number
  readonly files: SiteFiles
  /** Throws the Faults of reading blocks. */
  readonly hasFile: (root: string, path: string, signal: AbortSignal) => Promise<boolean>
}

/** How a site refers to a version. */
export interface VersionUse {
  readonly label: string
  readonly kind: 'live' | 'kept' | 'preview' | 'open preview'
  readonly live: string | undefined
  /** Signer of the note. */
  readonly by?: string | undefined
}

const rootsMax = 20_000
const readMs = 10_000
const withPrivateCode = v.object({ private: v.object({}) })

/** Returns 0 for a network that began as a team, where only a wrong clock can date a preview earlier. */
export function convertedAt(roster: Roster | undefined): number {
  const creation = roster?.history.find(event => event.kind === 'changed' && event.change.kind === 'founded')
  return creation?.block === 0 ? 0 : (creation?.at ?? 0)
}

export class VersionVisibility {
  readonly #sources: VersionSources
  readonly #protections = boundedCache<string, Promise<boolean>>(rootsMax)
  readonly #settingsFiles = boundedCache<string, readonly string[]>(rootsMax)
  #index: { uses: Map<string, VersionUse[]>; zones: ReadonlySet<string> } | undefined

  constructor(sources: VersionSources) {
    this.#sources = sources
  }

  /** Call this when a name, a note or a zone has changed. */
  changed(): void {
    this.#index = undefined
  }

  usesOf(root: string): readonly VersionUse[] {
    return (this.#index ??= this.#readIndex()).uses.get(root) ?? []
  }

  /** A version is restricted if any of its sites is. Otherwise a key for another site could open it by its CID. */
  isRestricted(root: string): boolean {
    return this.usesOf(root).some(({ label }) => this.#sources.isRestricted(label))
  }

  async isPublic(root: string): Promise<boolean> {
    return (await this.audienceOf(root)) === 'anybody'
  }

  /** Returns who may read a version: anybody, keys with any right to its site, or those that may see its versions. */
  async audienceOf(root: string): Promise<'anybody' | 'keys' | 'site'> {
    const isZone = (this.#index ??= this.#readIndex()).zones.has(root)
    if (isZone) return 'keys'
    if (!(await this.#isUnprotected(root))) return 'site'
    return (await this.#settingsFilesOf(root)).length > 0 ? 'keys' : 'anybody'
  }

  /** Whether anybody may open the pages of a version at the host of its CID. An application has none. */
  async hasPublicPages(root: string): Promise<boolean> {
    if (await this.isPublic(root)) return true
    return (await this.#isUnprotected(root)) && !(await this.#settingsFilesOf(root)).includes(applicationFile)
  }

  /** Returns all possible files for a version that cannot be read. */
  async #settingsFilesOf(root: string): Promise<readonly string[]> {
    if (!this.#settingsFiles.has(root)) {
      const signal = AbortSignal.timeout(readMs)
      const lookups = settingsFiles.map(path => this.#sources.hasFile(root, path, signal))
      const exists = await Promise.all(lookups).catch(() => undefined)
      if (exists === undefined) return settingsFiles
      this.#settingsFiles.set(
        root,
        settingsFiles.filter((_, i) => exists[i]),
      )
    }
    return this.#settingsFiles.get(root)!
  }

  async #isUnprotected(root: string): Promise<boolean> {
    if (this.isRestricted(root)) return false
    const uses = this.usesOf(root)
    const isKept = uses.some(({ kind }) => kind === 'kept')
    for (const { kind, live } of uses) {
      const isShown = kind === 'live' || (kind === 'open preview' && !isKept)
      if (!isShown || (await this.needsProtection(root))) continue
      if (live === undefined || !(await this.needsProtection(live))) return true
    }
    return false
  }

  /** Whether a version has rules that keep visitors out, or code that is not encrypted. Fails closed. */
  async needsProtection(root: string): Promise<boolean> {
    if (!this.#protections.has(root)) this.#protections.set(root, this.#readProtection(root))
    try {
      return await this.#protections.get(root)!
    } catch {
      this.#protections.delete(root)
      return true
    }
  }

  async #readProtection(root: string): Promise<boolean> {
    const signal = AbortSignal.timeout(readMs)
    const read = async (path: string, bytesMax: number): Promise<string | undefined> => {
      const bytes = (await this.#sources.files.read(root, path, { bytesMax, filesMax: 1 }, signal)).get(path)
      return bytes && (validFileText(bytes) ?? 'invalid')
    }
    try {
      const rules = await read(proxyFileName, proxyFileBytesMax)
      if (rules && parseProxyFile(rules).settings?.access.some(restricts) !== false) return true
      const options = await read(optionsFile, optionsBytesMax)
      return options !== undefined && !v.is(withPrivateCode, parseJsonText(options, keepLastKey))
    } catch (error) {
      if (isFault(error, 'bytes/too-large') || error instanceof SyntaxError) return true
      throw error
    }
  }

  #readIndex() {
    const { sites, notesOf, zones, convertedAt } = this.#sources
    const uses = new Map<string, VersionUse[]>()
    for (const [label, live] of sites()) {
      const add = (root: string, kind: VersionUse['kind'], by?: string): void =>
        void uses.set(root, [...(uses.get(root) ?? []), { label, kind, live, by }])
      if (live !== undefined) add(live, 'live')
      for (const { isPreview, at, versions, by } of notesOf(label)) {
        const code = isPreview ? undefined : findEarlierCode(versions)
        if (code !== undefined) add(code.root, 'kept', by)
        for (const { root } of versions)
          add(root, !isPreview ? 'kept' : at < convertedAt() ? 'open preview' : 'preview', by)
      }
    }
    return { uses, zones: new Set(zones()) }
  }
}
