// The versions that this edge serves for sites whose contenthash is a name of IPFS (features/ipfs chooses them).
//
// They are read before the store opens, which would otherwise release these sites after each restart.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { openStateFile } from '../../../base/io/state-file.ts'
import { followedSource } from '../../../content/ipfs/content-path.ts'
import type { Registry } from '../../../registry-contract/names/registry.ts'
import type { StorageContext } from '../../edge-context.ts'

export interface FollowedRoots {
  get(label: string, source: string): string | undefined
  set(label: string, source: string, root: string | undefined): void
}

const savedFile = v.object({
  version: v.literal(1),
  sites: v.array(v.tuple([v.string(), v.string(), v.pipe(v.string(), v.regex(/^b[a-z2-7]{7,119}$/))])),
})

const fileName = 'followed-roots.json'

/** Returns the sources of which the edge in `folder` has a version, and none if it has no valid file. */
export async function readFollowedSources(folder: string): Promise<string[]> {
  const json = await readFile(join(folder, fileName), 'utf8')
    .then(JSON.parse)
    .catch(() => undefined)
  return v.is(savedFile, json) ? json.sites.map(([, source]) => source) : []
}

export async function openFollowedRoots(
  { folder, damage, log, stack }: StorageContext,
  registry: Pick<Registry, 'lookup'>,
): Promise<FollowedRoots> {
  const entries = new Map<string, readonly [label: string, source: string, root: string]>()
  const parse = (json: unknown) => (v.is(savedFile, json) ? json.sites : undefined)
  const text = (): string => JSON.stringify({ version: 1, sites: [...entries.values()] })
  const file = await openStateFile(join(folder, fileName), { parse, text, damage }, log)
  stack.defer(() => file.close())
  for (const [label, source, root] of file.restored) {
    // At time 0 no registration has expired, so a wrong clock drops nothing.
    if (followedSource(registry.lookup(label, 0)?.contenthash) === source)
      entries.set(`${label} ${source}`, [label, source, root])
  }
  return {
    get: (label, source) => entries.get(`${label} ${source}`)?.[2],
    set(label, source, root) {
      if (root === undefined) entries.delete(`${label} ${source}`)
      else entries.set(`${label} ${source}`, [label, source, root])
      file.write()
    },
  }
}
