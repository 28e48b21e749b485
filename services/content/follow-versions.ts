// Connects the versions of sites (content/replication/served-versions.ts) to the registry, the blocks and its file.

import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { fileLimits, readJson } from '../../base/io/file.ts'
import { startInterval } from '../../base/io/interval.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { ServedVersions, type VersionHistory } from '../../content/replication/served-versions.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'

const version = { root: v.pipe(v.string(), v.regex(/^b[a-z2-7]{7,200}$/)), sequence: v.number() }
const history = v.object({
  ...version,
  owner: v.string(),
  earlier: v.array(v.object(version)),
  isInherited: v.boolean(),
})
const savedFile = v.object({ version: v.literal(1), sites: v.array(v.tuple([v.string(), history])) })
const saveMs = 10_000

/** Returns nothing for a missing or damaged file. */
export async function readSavedVersions(folder: string): Promise<[string, VersionHistory][]> {
  const json = await readJson(join(folder, 'versions.json'), fileLimits.large).catch(withoutFault)
  return v.is(savedFile, json) ? json.sites : []
}

export async function followVersions(
  { folder, log, meter, stack }: EdgeContext,
  network: Network,
  blocks: Pick<Blocks, 'get'>,
  isStored: (root: string) => boolean,
): Promise<ServedVersions> {
  const text = (): string => JSON.stringify({ version: 1, sites: versions.save() })
  const parse = (json: unknown): [string, VersionHistory][] | undefined =>
    v.is(savedFile, json) ? json.sites : undefined
  const file = await openStateFile(join(folder, 'versions.json'), { parse, text }, log)
  const stopped = new AbortController()
  const onBug = (err: unknown): void => log.error({ err }, 'following the versions of sites failed')
  const versions: ServedVersions = new ServedVersions(
    {
      versionOf(label) {
        const name = network.name(label)
        const root = name && network.rootOf(name)
        return root === undefined ? undefined : { root, sequence: name!.sequence, owner: name!.owner }
      },
      isStored,
      fetch: (root, cid) => blocks.get(parseCid(cid), { root: parseCid(root), signal: stopped.signal }),
      clock: realClock,
      onChange(root, isUnreachable) {
        const sites = versions.labelsOf(root)
        if (isUnreachable) {
          meter.count('content.unreachable')
          log.warn({ sites, root }, 'no other edge delivers the current version of a site')
        } else if (sites.length > 0)
          log.info({ sites, root }, 'the current version of a site is delivered again')
        network.changed()
      },
      onBug,
    },
    file.restored,
  )
  network.onChain(({ labels }) => {
    for (const label of labels) versions.nameChanged(label)
  })
  let saved = text()
  const save = async (): Promise<void> => {
    const before = saved
    saved = text()
    if (saved !== before) file.write()
  }
  stack.defer(startInterval(saveMs, save, onBug))
  stack.defer(async () => {
    versions.close()
    stopped.abort()
    await file.close()
  })
  return versions
}
