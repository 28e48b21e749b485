// Names the sites, stores, objects and volumes that a backup lacks, because they are elsewhere or lost.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import * as v from 'valibot'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { reportSuspicion } from '../../../base/io/copy-database.ts'
import { readMarks } from '../../../base/io/damage-marks.ts'
import { fileLimits, readBytes, readWholeFile } from '../../../base/io/file.ts'
import { checkState } from '../../../base/io/state-file.ts'
import { parse } from '../../../base/schema.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { dagPbCodec, formatCid, inlineBytes, parseCid } from '../../../content/dag/cid.ts'
import { walk } from '../../../content/dag/walk-blocks.ts'
import { blockPathOf } from '../../../content/io/block-files.ts'
import { readObjectLists } from '../../../content/io/object-lists.ts'
import { createPinnedRootsFile } from '../../../content/io/pinned-roots-file.ts'
import { hasUnknownReferences } from '../../../content/io/reference-holders.ts'
import { blocksBelow, listedRoots } from '../../../content/io/stored-references.ts'
import { readAddresses } from '../../../registry-contract/io/deployment/read-contract-addresses.ts'
import { followedContracts } from '../../../registry-contract/names/event-signatures.ts'
import { createRegistry, type Registry } from '../../../registry-contract/names/registry.ts'
import { readSavedVersions } from '../../content/follow-versions.ts'
import { storesElsewhere } from '../../key-value/io/sqlite-logs.ts'
import { replicasMax } from '../../key-value/replicated-values.ts'
import { isSpaceOf, labelOfSpace } from '../../key-value/value-spaces.ts'
import { decodeRoot } from '../../live-network.ts'
import { siteFiles } from '../../site-files.ts'
import { labelOfTenure } from '../../tenures.ts'
import { backupParts } from './feature-backups.ts'
import { findDamage } from './find-damage.ts'

interface Contents {
  readonly data: string
  /** Folder with the backup's copies of the files in `data`, except blocks and volumes. */
  readonly copies: string
  readonly settings: Settings
  readonly hasContent: boolean
  /** CIDs of the blocks in the archive. */
  readonly blocks: ReadonlySet<string>
  /** Blocks whose files do not match their hashes, and are left out. */
  readonly damaged: ReadonlySet<string>
  readonly volumes: readonly { readonly tenure: string }[]
  /** Whether the parts that need root were left out. */
  readonly lacksRoot: boolean
  readonly dropIns?: string | undefined
}

const namedMax = 50
const onlyByRoot = 'which only a backup by root contains'

/** Phrases that complete the sentence "It does not contain …". */
export interface MissingParts {
  readonly without: readonly string[]
  /** Entries of `without` that this server should have. Any of them makes the backup incomplete. */
  readonly lost: readonly string[]
}

/** Returns the live root of each site. Only a private network has a registry here. */
async function liveRoots(contents: Pick<Contents, 'settings' | 'copies'>) {
  const registry = await privateRegistry(contents).catch(withoutFault)
  const roots = new Map<string, string>()
  for (const { label, contenthash } of registry?.names() ?? []) {
    const root = contenthash === '0x' ? undefined : decodeRoot(contenthash)
    if (root !== undefined) roots.set(label, root)
  }
  // This file is saved more often than the registry.
  for (const [label, { root }] of await readSavedVersions(contents.copies)) roots.set(label, root)
  return { registry, roots }
}

const versionNote = v.object({ isPreview: v.boolean(), versions: v.array(v.object({ root: v.string() })) })
const savedNotes = v.object({ statements: v.array(v.tuple([v.string(), v.object({ note: versionNote })])) })

/** Includes the versions of offline sites, which have no pins. Returns undefined if the list is damaged. */
export async function keptRoots(state: string): Promise<string[] | undefined> {
  const list = await checkState(join(state, 'statements', 'versions.json'), json =>
    parse(savedNotes, json, 'state/broken', 'the list').statements.flatMap(([, { note }]) =>
      note.isPreview ? [] : note.versions.map(({ root }) => formatCid(parseCid(root))),
    ),
  )
  return isFault(list) ? undefined : (list?.state ?? [])
}

/** Returns the blocks that the `states` refer to; undefined in an open network, and in any doubt. */
export async function referencedBlocks(
  { settings, data }: Pick<Contents, 'settings' | 'data'>,
  states: readonly string[],
): Promise<ReadonlySet<string> | undefined> {
  if (hasUnknownReferences(data)) return undefined
  const folder = join(data, 'blocks')
  const lists: string[][] = []
  for (const copies of states) {
    const { registry, roots } = await liveRoots({ settings, copies })
    const listed = registry && (await listedRoots(copies))
    const kept = listed && (await keptRoots(copies))
    if (!listed || !kept || !existsSync(join(copies, 'sites.json')) || readMarks(data).size > 0)
      return undefined
    // Other edges may be responsible for a version.
    const stored = [...roots.values(), ...kept].filter(root => existsSync(blockPathOf(folder, root)))
    lists.push(listed, stored)
  }
  return blocksBelow(folder, lists.flat())
}

export async function missingParts(contents: Contents): Promise<MissingParts> {
  const { copies, hasContent } = contents
  const { registry, roots } = await liveRoots(contents)
  const edges = registry?.edges().length ?? 0
  const pinned = new Set(await createPinnedRootsFile(join(copies, 'sites.json')).read())
  const hasAllSites = registry !== undefined && edges <= contents.settings['content.replicas']
  const ownSites: string[] = []
  const otherSites: string[] = []
  for (const [label, root] of hasContent ? roots : [])
    if (!(await requireWhole(contents, root).catch(withoutFault)))
      (hasAllSites || pinned.has(root) ? ownSites : otherSites).push(label)
  const objects = await readObjectLists(join(copies, 'objects'))
  const damage = await findDamage(copies, { isCopy: true })
  const known = [copies, contents.data].flatMap(folder =>
    [...readMarks(folder).values()].map(({ file }) => file),
  )
  for (const { file } of damage)
    if (file.endsWith('.sqlite') && !known.includes(file)) await reportSuspicion(join(contents.data, file))
  const otherStores = damage.some(({ file }) => file === 'stores.sqlite') ? [] : storesOfOthers(copies)
  const hasObjects = objects.size > 0 || otherStores.some(space => isSpaceOf('objects', space))
  const lackedObjects = hasContent ? await withIncompleteParts(contents, objects) : []
  const lost = [
    ...naming(
      'all data',
      damage.map(({ file }) => file),
      'which is damaged: see `inxt edge repair`',
    ),
    ...naming('the files', ownSites, 'which this server lacks in whole or in part'),
    ...naming('the objects', lackedObjects.map(labelOfSpace), 'which this server lacks in whole or in part'),
    ...naming('the blocks', [...contents.damaged], 'which are damaged on this server'),
  ]
  const without = [
    lost,
    hasContent ? naming('the files', otherSites, 'which this server does not keep') : 'the files of sites',
    hasContent
      ? []
      : naming('the objects', [...objects.keys()].map(labelOfSpace), 'which --no-content leaves out'),
    naming('the stores', otherStores.map(labelOfSpace), 'which are on other servers'),
    naming(
      'the volumes',
      await volumesOfOthers(contents, roots),
      contents.lacksRoot ? onlyByRoot : 'which are on other machines or in a cluster',
    ),
    contents.lacksRoot && existsSync(contents.dropIns ?? '') ? `${contents.dropIns}, ${onlyByRoot}` : [],
    edges > replicasMax ? 'the secrets that only other servers hold' : [],
    hasObjects && edges > Math.max(2, contents.settings['content.replicas'])
      ? 'the objects that only other servers hold'
      : [],
  ].flat()
  return { without, lost }
}

/** Returns the namespaces with missing objects. Ignores parts that the running edge has freed meanwhile. */
async function withIncompleteParts(
  contents: Contents,
  lists: Map<string, readonly string[]>,
): Promise<string[]> {
  const incomplete = new Set<string>()
  for (const root of [...lists.values()].flat())
    if (!(await requireWhole(contents, root).catch(withoutFault))) incomplete.add(root)
  if (incomplete.size === 0) return []
  const kept = await readObjectLists(join(contents.data, 'objects'))
  return [...kept].flatMap(([space, roots]) => (roots.some(root => incomplete.has(root)) ? space : []))
}

/** A pin proves nothing: the edge may still be fetching the site, or have lost a block. Fault content/missing. */
async function requireWhole({ data, blocks }: Contents, root: string): Promise<true> {
  await walk({
    root: parseCid(root),
    blocksMax: Number.POSITIVE_INFINITY,
    windowBlocks: 8,
    async visit(cid) {
      const inline = inlineBytes(cid)
      const key = formatCid(cid)
      if (inline !== undefined) return inline
      if (!blocks.has(key)) throw new Fault('content/missing', `the backup lacks block ${key}`)
      if (cid.code !== dagPbCodec) return undefined
      return readWholeFile(blockPathOf(join(data, 'blocks'), key), fileLimits.json)
    },
  })
  return true
}

function naming(what: string, labels: readonly string[], where: string): string[] {
  const all = [...new Set(labels)].sort()
  const more = all.length > namedMax ? ` and ${all.length - namedMax} more` : ''
  return all.length === 0 ? [] : [`${what} of ${all.slice(0, namedMax).join(', ')}${more}, ${where}`]
}

/** The operator of an edge in an open network is not responsible for the sites of other edges. */
async function privateRegistry({
  settings,
  copies,
}: Pick<Contents, 'settings' | 'copies'>): Promise<Registry | undefined> {
  const addresses =
    settings['chain.addresses'] === '' ? undefined : await readAddresses(settings['chain.addresses'])
  const bytes = addresses?.builtIn && (await readBytes(join(copies, 'registry.bin'), fileLimits.large))
  if (!bytes) return undefined
  const registry = createRegistry(followedContracts(addresses))
  registry.restore(bytes)
  return registry
}

function storesOfOthers(copies: string): string[] {
  const file = join(copies, 'stores.sqlite')
  if (!existsSync(file)) return []
  using database = new DatabaseSync(file)
  database.exec('PRAGMA locking_mode = EXCLUSIVE')
  return storesElsewhere(database)
}

async function volumesOfOthers({ data, volumes }: Contents, roots: Map<string, string>): Promise<string[]> {
  const files = siteFiles(cid =>
    readWholeFile(blockPathOf(join(data, 'blocks'), formatCid(cid)), fileLimits.json),
  )
  const found = await Promise.all(backupParts.map(part => part.sitesWithVolumes?.(data, roots, files) ?? []))
  return found.flat().filter(label => !volumes.some(({ tenure }) => labelOfTenure(tenure) === label))
}
