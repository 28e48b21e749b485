// The first pass over a site that exists as blocks already. Nothing is rebuilt, so the site keeps its CID.
//
// For the same reason no file can be left out or corrected. So a secret or an invalid rule stops the import.

import type { CID } from 'multiformats/cid'
import { Fault, isFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { formatCid, inlineBytes } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { walk } from '../../content/dag/walk-blocks.ts'
import { requireSiteRoot } from '../../content/ipfs/site-root.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { checkRules } from '../../edge/sites/io/check-rules.ts'
import { ruleFiles } from '../../edge/sites/rule-files.ts'
import { parseEdgePolicy, policyFile } from '../../resolver/selection/edge-policy.ts'
import { findMistypedRules } from '../gate/mistyped-rules.ts'
import type { DagSource } from '../io/ipfs-source.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Steps } from '../operations/progress.ts'
import { type BlockSource, findFoldersWithoutIndex, type ImportedSite } from './hash-folder.ts'
import { refuseSecrets } from './imported-secrets.ts'
import { readAccess } from './version-access.ts'

export interface DagImportOptions {
  /** Paths to publish although they look like secrets. `all` is for content that is public anyway. */
  readonly include: readonly string[] | 'all'
  /** Errors in the rule files become notes. */
  readonly skipUnsupported: boolean
}

/** A few folders that link to each other repeatedly can expand to a practically unlimited number of paths. */
const entriesMax = 500_000
const blocksMax = 4_000_000
const shownMax = 10

/** Faults: content/*, bytes/*, config/invalid for errors in the site's rules, publish/discloses. */
export async function importDag(
  source: DagSource,
  options: DagImportOptions,
  steps: Steps,
): Promise<ImportedSite> {
  const { root, get } = source
  await requireSiteRoot(get, root)
  const dag = await steps.step(`verified all blocks of ${formatCid(root)}`, () => readDag(source))
  const { sizes, folders, brokenLinks } = await listFiles(dag, source)
  if (options.include !== 'all') await refuseSecrets(get, { sizes, folders }, options.include)
  if ((await readAccess(get, root)).keyId !== undefined)
    throw new Fault('content/unsupported', 'the code of this site is encrypted for the edges of one name', {
      hint: 'Publish the folder of the site, or use `inxt promote` under the name that it had.',
    })
  const rules = await readRules(source, new Set(sizes.keys()), options)
  const ruleNotes = [
    ...rules.notes,
    ...brokenLinks.slice(0, shownMax).map(path => `the symlink ${path} points to nothing in the site`),
  ]
  for (const note of ruleNotes) await steps.note(note)
  const flaws = await findMistypedRules(async path =>
    sizes.has(path) ? readSiteFile(get, root, path, fileLimits.json) : undefined,
  )
  return {
    root,
    blocks: dag.blocks,
    sizes,
    files: sizes.size,
    bytes: [...sizes.values()].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    skipped: [],
    foldersWithoutIndex: findFoldersWithoutIndex(sizes),
    ruleNotes,
    hasFunctions: sizes.has(optionsFile),
    hasOrigins: rules.hasOrigins,
    sealed: undefined,
    flaws: flaws.map(flaw => ({ ...flaw, isWarning: options.skipUnsupported })),
  }
}

interface Dag {
  readonly blocks: ReadonlyMap<string, BlockSource>
  /** Sizes by CID, for files and their parts. */
  readonly fileSizes: ReadonlyMap<string, number>
  /** Reads folders from memory. */
  readonly get: GetBlock
}

async function readDag({ root, get }: DagSource): Promise<Dag> {
  const blocks = new Map<string, BlockSource>()
  const fileSizes = new Map<string, number>()
  const visit = async (cid: CID): Promise<Uint8Array> => {
    const bytes = await get(cid)
    const node = decodeNode(cid, bytes)
    if (node.kind === 'file') fileSizes.set(formatCid(cid), node.sizeBytes)
    const from = node.kind === 'file' ? { read: get } : { cid, bytes }
    if (inlineBytes(cid) === undefined) blocks.set(formatCid(cid), { bytes: bytes.length, from })
    return bytes
  }
  await walk({ root, visit, blocksMax, windowBlocks: 8 })
  const getFolder: GetBlock = async cid => {
    const from = blocks.get(formatCid(cid))?.from
    return from !== undefined && 'cid' in from ? from.bytes : get(cid)
  }
  return { blocks, fileSizes, get: getFolder }
}

async function listFiles({ fileSizes, get }: Dag, { root }: DagSource) {
  const sizes = new Map<string, { readonly cid: CID; readonly sizeBytes: number }>()
  const folders: string[] = []
  const brokenLinks: string[] = []
  let entries = 0
  const add = async (path: string, cid: CID): Promise<void> => {
    if (++entries > entriesMax)
      throw new Fault('bytes/too-large', `the site has more than ${entriesMax} paths`)
    const sizeBytes = fileSizes.get(formatCid(cid))
    if (sizeBytes !== undefined) return void sizes.set(path || 'index.html', { cid, sizeBytes })
    if (decodeNode(cid, await get(cid)).kind === 'symlink') {
      const target = await resolvePath(get, root, path)
      if (target.kind === 'file') sizes.set(path, { cid: target.cid, sizeBytes: target.sizeBytes })
      else if (target.kind === 'missing') brokenLinks.push(path)
      return
    }
    folders.push(path)
    for await (const entry of listDirectory(get, cid, { entriesMax }))
      await add(path === '' ? entry.name : `${path}/${entry.name}`, entry.cid)
  }
  await add('', root)
  return { sizes, folders, brokenLinks }
}

async function readRules(
  { root, get }: DagSource,
  files: ReadonlySet<string>,
  { skipUnsupported }: DagImportOptions,
): Promise<{ notes: readonly string[]; hasOrigins: boolean }> {
  const texts = new Map<string, Uint8Array>()
  for (const name of [...ruleFiles, policyFile])
    if (files.has(name)) texts.set(name, (await readSiteFile(get, root, name, fileLimits.json))!)
  try {
    if (texts.has(policyFile)) parseEdgePolicy(Buffer.from(texts.get(policyFile)!).toString())
    const { notes, redirects } = await checkRules('', files, texts)
    return { notes, hasOrigins: redirects.origins.length > 0 }
  } catch (cause) {
    if (!isFault(cause, 'config/invalid')) throw cause
    if (skipUnsupported) return { notes: cause.message.split('\n'), hasOrigins: false }
    throw new Fault('config/invalid', cause.message, {
      hint: 'Correct the rules and add the site to IPFS again. --skip-unsupported publishes it with these errors.',
      cause,
    })
  }
}
