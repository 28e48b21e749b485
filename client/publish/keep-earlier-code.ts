// Adds the hashed code that a publication removes to the earlier code (registry-contract/signed/earlier-code.ts).
//
// The edges have the files already, so only the folders that link to them are uploaded.

import type { CID } from 'multiformats/cid'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { dayMs } from '../../base/time-units.ts'
import type { Block, Sink } from '../../content/dag/block.ts'
import { type Built, buildDirectory } from '../../content/dag/build-dag.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Link } from '../../content/dag/decode-node.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { isHashedCode } from '../../edge/sites/file-cache-control.ts'
import { addressOfUrl } from '../../edge/sites/find-file.ts'
import { readRules } from '../../edge/sites/rule-files.ts'
import {
  codeDaysMax,
  codeKeptMs,
  type EarlierCode,
  endOfDay,
  withCode,
  withoutCode,
} from '../../registry-contract/signed/earlier-code.ts'
import type { NotedVersion } from '../../registry-contract/signed/noted-versions.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import { createSteps } from '../operations/progress.ts'
import type { FileChange } from './compare-versions.ts'
import type { Account } from './point-name.ts'
import type { Delivery } from './store-copies.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'
import { readAccess } from './version-access.ts'

type CodeSession = Delivery & { readonly account: Account; readonly blocks: { readonly get: GetBlock } }
type Path = readonly string[]

interface Replacement {
  readonly name: string
  readonly live: string
  /** An expired folder stays in the list, or edges would search the last versions for its files again. */
  readonly code: EarlierCode | undefined
  /** Undefined if the versions could not be compared. */
  readonly changes: readonly FileChange[] | undefined
}

const entriesMax = 1_000_000

/** Returns the next list with the earlier code. A failure only warns, because it must not stop a rollback. */
export async function keepEarlierCode(
  session: CodeSession,
  versions: readonly NotedVersion[],
  { name, live, code, changes }: Replacement,
): Promise<NotedVersion[]> {
  const { get } = session.blocks
  const list = versions.map(withoutCode)
  const removed = changes?.flatMap(({ change, path }) => (change === 'removed' ? [path.split('/')] : []))
  const paths = removed?.filter(isHashedCode) ?? []
  if (code === undefined && paths.length === 0) return list
  const accessOf = (root: string) => readAccess(get, parseCid(root)).catch(withoutFault)
  const [before, after] = await Promise.all([accessOf(live), accessOf(versions[0]!.root)])
  // The rules of the live version apply to earlier code, so it must end with the protection that it had.
  if (!before || !after || !before.guards.isSubsetOf(after.guards)) return list
  // Unencrypted functions do not tell which files are their sources, or which ones they guard.
  const hasPublicCode = before.hasFunctions && before.keyId === undefined
  const hasEncryptedFiles = before.guards.has('guarded files') || before.guards.has('encrypted rules')
  let isPartial = changes === undefined || hasPublicCode || hasEncryptedFiles
  try {
    if (paths.length > 0 && !hasPublicCode) code = await addCode(session, name, parseCid(live), paths, code)
  } catch (error) {
    if (!isFault(error)) throw error
    isPartial = true
    session.account.chain.onWarning?.(
      `The scripts of the replaced version stay for at most three publications: ${error.message}`,
    )
  }
  return code === undefined ? list : list.with(0, withCode(list[0]!, { ...code, isPartial }))
}

/** The oldest days give way if the folder exceeds the size of a site. */
async function addCode(
  session: CodeSession,
  name: string,
  live: CID,
  paths: readonly Path[],
  code: EarlierCode | undefined,
): Promise<EarlierCode | undefined> {
  const { get } = session.blocks
  const earlierDays = code?.days.filter(day => endOfDay(day) + codeKeptMs > Date.now()) ?? []
  const [served, folders] = await Promise.all([
    withoutHidden(get, live, paths),
    entriesOf(get, earlierDays.length > 0 ? parseCid(code!.root) : undefined),
  ])
  if (served.length === 0) return code
  const blocks = new Map<string, { bytes: number; from: Block }>()
  const add: Sink = block => void blocks.set(formatCid(block.cid), { bytes: block.bytes.length, from: block })
  const today = Math.floor(Date.now() / dayMs)
  const folder = await copyFiles(get, served, live, folders.get(`${today}`)?.cid, add)
  folders.set(`${today}`, { ...folder, name: `${today}` })
  const days = [...new Set([today, ...earlierDays])].slice(0, codeDaysMax)
  for (; ; days.pop()) {
    const { cid } = await buildDirectory(
      days.flatMap(day => folders.get(`${day}`) ?? []),
      add,
    )
    const root = formatCid(cid)
    if (root === code?.root) return code
    const { monitor, copies, deadlineMs, account } = session
    const quietly = { monitor, copies, deadlineMs, steps: createSteps() }
    try {
      await uploadMissingBlocks(quietly, { root: cid, blocks }, await signGrant(account.wallet, name, root))
      return { root, days }
    } catch (error) {
      if (!isFault(error, 'bytes/too-large') || days.length === 1) throw error
    }
  }
}

/** Leaves out the files that a forced rule has kept from visitors. */
async function withoutHidden(get: GetBlock, root: CID, paths: readonly Path[]): Promise<Path[]> {
  const bytes = await readSiteFile(get, root, '_redirects', fileLimits.text)
  const { redirects } = readRules(bytes ? { _redirects: bytes } : {}).rules
  const addressOf = (path: Path) => addressOfUrl(`/${path.map(encodeURIComponent).join('/')}`)
  return paths.filter(path => redirects.find(addressOf(path), true) === undefined)
}

/** Returns the folder `target` with the files at `paths` of `source`. */
async function copyFiles(
  get: GetBlock,
  paths: readonly Path[],
  source: CID,
  target: CID | undefined,
  add: Sink,
): Promise<Built> {
  const [sources, entries] = await Promise.all([entriesOf(get, source), entriesOf(get, target)])
  const copies = [...Map.groupBy(paths, ([name]) => name!)].map(async ([name, group]) => {
    const link = sources.get(name)
    if (link === undefined) throw new Fault('content/missing', `the live version lacks ${name}`)
    const below = group.map(path => path.slice(1))
    const isFile = below[0]!.length === 0
    const copy = isFile ? link : await copyFiles(get, below, link.cid, entries.get(name)?.cid, add)
    entries.set(name, { ...copy, name })
  })
  await Promise.all(copies)
  return buildDirectory([...entries.values()], add)
}

async function entriesOf(get: GetBlock, folder: CID | undefined): Promise<Map<string, Link>> {
  const entries = new Map<string, Link>()
  for await (const link of folder ? listDirectory(get, folder, { entriesMax }) : [])
    entries.set(link.name, link)
  return entries
}
