// The first of two passes over a folder: computes the CID and the list of blocks.
//
// Blocks of files are not kept. The second pass (send-blocks.ts) reads those that an edge lacks, without hashing them
// again. So memory use is about 100 bytes per block for a site of any size.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import type { Block } from '../../content/dag/block.ts'
import { type Built, joinLeaves } from '../../content/dag/build-dag.ts'
import { formatCid, isRawCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { ChunkReader } from '../../content/io/file-chunks.ts'
import { hashChunks } from '../../content/io/hash-chunks.ts'
import { importFolder } from '../../content/io/import-folder.ts'
import {
  bytesOfFile,
  type FolderScan,
  requireFolder,
  type ScannedFile,
  type SkippedEntry,
  scanFolder,
} from '../../content/io/scan-folder.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { checkRules, rulesText } from '../../edge/sites/io/check-rules.ts'
import { proxyFileName } from '../../edge/sites/proxy-file.ts'
import { parseNamedPaths, smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import { parseEdgePolicy, policyFile } from '../../resolver/selection/edge-policy.ts'
import { type Flaw, withStoredPaths } from '../gate/flaw.ts'
import { type PrivateValueOptions, refusePrivateValues } from '../gate/private-values.ts'
import { refuseServerCode } from '../gate/server-code.ts'
import { type EarlierVersion, type FileHash, type HashCache, openHashCache } from '../io/hash-cache.ts'
import type { Steps } from '../operations/progress.ts'
import type { SiteCheckOptions } from '../site-checks/check-site.ts'
import { type PrivateFiles, type SealingOptions, sealPrivateFiles } from './seal-private-files.ts'

/** The bytes of a block are in a file, or `read` returns them. The blocks of folders are kept in memory. */
export interface BlockSource {
  readonly bytes: number
  readonly from: FileChunk | FileNode | Block | { readonly read: GetBlock }
}

interface FileChunk {
  readonly file: ScannedFile
  readonly index: number
}

/** A node of a large file, which can be built again from the CIDs of the file's chunks. */
interface FileNode {
  readonly nodeOf: FileHash
}

export interface Imported {
  readonly root: CID
  readonly files: number
  readonly bytes: number
  /** Sizes by file path. */
  readonly sizes: ReadonlyMap<string, { readonly sizeBytes: number }>
  readonly skipped: readonly SkippedEntry[]
  /** Folders with pages but without index.html; '/' is the site itself. */
  readonly foldersWithoutIndex: readonly string[]
  /** Notes on site rules that have no effect. */
  readonly ruleNotes: readonly string[]
  /** Blocks by CID, in the order of the first pass. */
  readonly blocks: ReadonlyMap<string, BlockSource>
  /** The earlier version of the same folder; undefined if it is unknown. */
  readonly earlier?: EarlierVersion | undefined
}

/** The subset that an upload needs. */
export type SiteBlocks = Pick<Imported, 'root' | 'blocks' | 'earlier'>

export interface ImportedSite extends Imported {
  readonly hasFunctions: boolean
  readonly hasOrigins: boolean
  /** Findings for the gate. */
  readonly flaws?: readonly Flaw[]
  /** Undefined if all files are public. */
  readonly sealed: PrivateFiles | undefined
}

/**
 * Faults: config/unreadable, content/unsupported, config/invalid for errors in the site's rules, input/invalid,
 * publish/discloses.
 */
export async function importSite(
  folder: string,
  selection: SelectionOptions &
    PrivateValueOptions &
    SiteCheckOptions &
    Pick<SealingOptions, 'readLiveRedirects'> &
    Pick<ImportedSite, 'flaws'> & { readonly sender?: string | undefined },
  steps: Steps,
  isCodePrivate = false,
  isTeam?: () => Promise<boolean>,
  protectedPaths?: Promise<SealingOptions['protectedPaths']>,
): Promise<ImportedSite> {
  const scanned = await scanFolder(folder, selection)
  if (scanned.files.size === 0) {
    throw new Fault('input/invalid', `${folder} contains no files to publish`, {
      hint: 'Specify the folder that contains your site.',
    })
  }
  const hidesFiles = async (): Promise<boolean> =>
    (await protectedPaths) === undefined ? (await isTeam?.()) === true : !scanned.files.has(applicationFile)
  const rules = await checkRules(folder, new Set(scanned.files.keys()), selection.generated, hidesFiles)
  const [{ checkSite }, { inspectFolder }] = await Promise.all([
    import('../site-checks/check-site.ts'),
    import('../gate/inspect-folder.ts'),
  ])
  // Git runs while the files are hashed.
  const inspecting = Promise.resolve(selection.flaws ?? inspectFolder(folder, scanned, selection))
  inspecting.catch(() => {})
  const plain = await checkSite(folder, scanned, rules, selection)
  // Edges ignore a policy with errors.
  parseEdgePolicy(Buffer.from((await bytesOfFile(plain, policyFile)) ?? []).toString())
  const { errors } = parseNamedPaths(Buffer.from((await bytesOfFile(plain, smokeTestFile)) ?? []).toString())
  // A site may have a file of this name for another purpose.
  for (const error of errors.slice(0, 3))
    await steps.note(`smoke tests ignore part of ${smokeTestFile}: ${error}`)
  const counted = rulesText(rules)
  if (counted !== '') await steps.step(`site rules are valid: ${counted}`, async () => {})
  for (const note of rules.notes) await steps.note(note)
  const hasFunctions = plain.files.has(optionsFile)
  const sealing = { ...selection, isCodePrivate, protectedPaths: await protectedPaths }
  const { scan, sealed } = await sealPrivateFiles(plain, selection.sender, sealing)
  // Functions stay readable only at the author's request.
  if (!hasFunctions || isCodePrivate) await refuseServerCode(scan, selection.include)
  await refusePrivateValues(scan, selection)
  const cache = selection.isTemporary ? undefined : await openHashCache(requireFolder(folder))
  const title = `hashed ${selection.isTemporary ? 'the files' : folder}`
  return steps.bar({ title, activity: 'reading the files' }, scan.bytes, async advance => {
    const imported = await hashFiles(scan, advance, cache)
    const folders = [...imported.blocks].flatMap(([cid, { from }]) => ('cid' in from ? cid : []))
    await cache?.save(formatCid(imported.root), folders)
    const hasOrigins = rules.redirects.origins.length > 0
    return {
      ...imported,
      ruleNotes: rules.notes,
      earlier: cache?.earlier,
      hasFunctions,
      hasOrigins,
      sealed,
      flaws: (await inspecting).map(flaw => (sealed ? withStoredPaths(flaw, sealed.storedPaths) : flaw)),
    }
  })
}

/** Without a cache, all files are read. */
export async function hashFiles(
  scan: FolderScan,
  onBytes: (bytes: number) => void = () => {},
  cache?: HashCache,
): Promise<Imported> {
  const blocks = new Map<string, BlockSource>()
  const hashes = await hashesOf(scan, onBytes, cache)
  const importOne = (file: ScannedFile): Built => {
    const found = hashes.get(file.path)!
    let index = 0
    for (const [cid, bytes] of found.blocks) {
      const from = isRawCid(cid) ? { file, index: index++ } : { nodeOf: found }
      if (!blocks.has(cid)) blocks.set(cid, { bytes, from })
    }
    return { cid: parseCid(found.cid), totalBytes: found.totalBytes }
  }
  const sink = (block: Block): void => {
    blocks.set(formatCid(block.cid), { bytes: block.bytes.length, from: block })
  }
  const { cid: root } = await importFolder({ scan, sink, importOne })
  const { files, bytes, skipped } = scan
  const foldersWithoutIndex = findFoldersWithoutIndex(files)
  return { root, files: files.size, bytes, sizes: files, skipped, foldersWithoutIndex, ruleNotes: [], blocks }
}

/** A folder `docs/` without index.html can also be served by `docs.html`. */
export function findFoldersWithoutIndex(files: ReadonlyMap<string, unknown>): string[] {
  // Functions or an origin may answer there.
  if (files.has(optionsFile) || files.has(proxyFileName)) return []
  const folders = new Set<string>([''])
  for (const path of files.keys())
    if (path.endsWith('.html')) folders.add(path.slice(0, path.lastIndexOf('/') + 1))
  const hasIndex = (folder: string): boolean =>
    files.has(`${folder}index.html`) || files.has(`${folder.slice(0, -1)}.html`)
  return [...folders].filter(folder => !hasIndex(folder)).map(folder => `/${folder}`)
}

/** Returns the hashes by path. */
async function hashesOf(
  { files }: FolderScan,
  onBytes: (bytes: number) => void,
  cache: HashCache | undefined,
): Promise<Map<string, FileHash>> {
  const hashes = new Map<string, FileHash>()
  const unknown: ScannedFile[] = []
  let knownBytes = 0
  for (const file of files.values()) {
    const known = cache?.get(file)
    if (known === undefined) unknown.push(file)
    else {
      hashes.set(file.path, known)
      knownBytes += file.sizeBytes
    }
  }
  onBytes(knownBytes)
  const onFile = async (file: ScannedFile, leaves: readonly Built[]): Promise<void> => {
    const blocks = leaves.map(({ cid, totalBytes }) => [formatCid(cid), totalBytes] as const)
    const addNode = ({ cid, bytes }: Block): void => void blocks.push([formatCid(cid), bytes.length])
    const { cid, totalBytes } = leaves.length === 1 ? leaves[0]! : await joinLeaves(leaves, addNode)
    const found = { cid: formatCid(cid), totalBytes, blocks }
    hashes.set(file.path, found)
    cache?.set(file, found)
  }
  await hashChunks(unknown, onFile, onBytes)
  return hashes
}

/**
 * Reads the blocks with these CIDs again. With the buffer `scratch`, the bytes of a block are valid only until
 * the sink resolves. Fault config/unreadable for a file that has changed.
 */
export async function readBlocks(
  { blocks }: SiteBlocks,
  wanted: ReadonlySet<string>,
  sink: (block: Block) => Promise<void>,
  scratch?: Uint8Array,
): Promise<void> {
  using reader = new ChunkReader(scratch)
  const waiting = new Set(wanted)
  const deliver = async (block: Block): Promise<void> => {
    if (waiting.delete(formatCid(block.cid))) await sink(block)
  }
  for (const text of waiting) {
    const { from } = blocks.get(text)!
    const cid = parseCid(text)
    if ('file' in from) await deliver({ cid, bytes: reader.read(from.file, from.index) })
    else if ('nodeOf' in from) await joinLeaves(leavesOf(from.nodeOf), deliver)
    else if ('read' in from) await deliver({ cid, bytes: await from.read(cid) })
    else await deliver(from)
  }
}

function leavesOf({ blocks }: FileHash): Built[] {
  return blocks
    .filter(([cid]) => isRawCid(cid))
    .map(([cid, totalBytes]) => ({ cid: parseCid(cid), totalBytes }))
}
