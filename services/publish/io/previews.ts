// Previews: versions of a site that are served under `<cid>.ipfs.<suffix>` before a name points to them.
//
// Their roots are treated like those that names refer to, so the responsible edges store them, every edge answers for
// their host, and they are released after a time. Each edge learns of a preview from its publisher, who has permission
// to upload for the name. A name has a few at a time: the next one replaces the oldest.

import { join } from 'node:path'
import * as v from 'valibot'
import { boundedCache } from '../../../base/cache-bound.ts'
import { withoutFault } from '../../../base/fault.ts'
import { openStateFile } from '../../../base/io/state-file.ts'
import { formatCid, parseCid } from '../../../content/dag/cid.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { Network } from '../../live-network.ts'

export interface Preview {
  /** Label without the suffix. */
  readonly name: string
  /** Canonical CID. */
  readonly root: string
  /** Unix time in ms. */
  readonly expiresAt: number
  /** The preview ends when this account may no longer publish. A signed preview of release 0.3.0 lacks it. */
  readonly by?: string | undefined
}

export interface PreviewList {
  /** Adds a preview, or renews it. `expiresAt` is that of an earlier run. */
  add(name: string, root: string, expiresAt?: number, by?: string): Preview
  /** Returns the roots of all previews that are still valid. */
  roots(): Iterable<string>
  /** Returns the roots of the previews that are valid again if their publishers regain the right. */
  suspendedRoots(): string[]
  /** Includes expired previews, because the clock may be ahead. */
  all(): Iterable<Preview>
  of(name: string, date?: number): readonly Preview[]
}

/** The previews of one name use as much space together as its uploads may (upload-quota.ts). */
const previewsMax = 2
/** Table capacity. Names cost rent, so filling it is expensive. */
const namesMax = 5000

/** `now` is the system clock, because previews outlive the process. */
export function createPreviews(
  ttlMs: number,
  now: () => number,
  mayPublish = (_by: string, _name: string) => true,
): PreviewList {
  const names = boundedCache<string, readonly Preview[]>(namesMax)
  const current = (previews: readonly Preview[], date = now()): readonly Preview[] =>
    previews.filter(
      ({ name, expiresAt, by }) => expiresAt > date && (by === undefined || mayPublish(by, name)),
    )
  return {
    add(name, root, expiresAt = now() + ttlMs, by = undefined) {
      const preview = { name, root, expiresAt, by }
      const others = (names.get(name) ?? []).filter(other => other.root !== root)
      names.set(name, [...others, preview].slice(-previewsMax))
      return preview
    },
    of: (name, date) => current(names.peek(name) ?? [], date),
    *roots() {
      for (const previews of names.values()) for (const { root } of current(previews)) yield root
    },
    suspendedRoots: () =>
      [...names.values()]
        .flat()
        .flatMap(one => (one.expiresAt > now() && current([one]).length === 0 ? one.root : [])),
    *all() {
      for (const previews of names.values()) yield* previews
    },
  }
}

const savedFile = v.object({
  version: v.literal(1),
  previews: v.array(
    v.object({ name: v.string(), root: v.string(), expiresAt: v.number(), by: v.optional(v.string()) }),
  ),
})

export function parsePreviews(json: unknown): Preview[] | undefined {
  if (!v.is(savedFile, json)) return undefined
  try {
    return json.previews.map(preview => ({ ...preview, root: formatCid(parseCid(preview.root)) }))
  } catch (error) {
    return withoutFault(error)
  }
}

export interface Previews {
  readonly add: (name: string, root: string, by: string) => Promise<Preview>
  readonly has: (root: string) => boolean
  readonly of: PreviewList['of']
  readonly suspendedRoots: PreviewList['suspendedRoots']
}

/** Opens the previews, which survive a restart. Returns undefined if they or the hosts of CIDs are switched off. */
export async function openPreviews(
  { settings, folder, log, stack }: EdgeContext,
  network: Pick<Network, 'addReferences' | 'may'>,
  onAdded: () => void,
): Promise<Previews | undefined> {
  const ttlMs = settings['content.previewTtlMs']
  if (ttlMs === 0 || settings['gateway.subdomains'] === 'off') return undefined
  const list = createPreviews(ttlMs, Date.now, (by, name) => network.may(by, 'publish', name))
  const text = (): string => JSON.stringify({ version: 1, previews: [...list.all()] })
  const state = await openStateFile(join(folder, 'previews.json'), { parse: parsePreviews, text }, log)
  for (const { name, root, expiresAt, by } of state.restored) list.add(name, root, expiresAt, by)
  network.addReferences(list.roots)
  stack.defer(() => state.close())
  return {
    of: list.of,
    suspendedRoots: list.suspendedRoots,
    has: root => [...list.roots()].includes(root),
    async add(name, root, by) {
      const preview = list.add(name, root, undefined, by)
      state.write()
      onAdded()
      await state.saved()
      return preview
    },
  }
}
