// The first part of a publication: hashes a folder, makes sure that the wallet may use the name, and uploads what the
// edges lack. Nothing changes for readers.

import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import type { SkippedEntry } from '../../content/io/scan-folder.ts'
import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { becomesEncrypted, keepEncrypted } from '../encryption/keep-encrypted.ts'
import type { SiteKey } from '../encryption/site-key.ts'
import type { Network, NetworkEdge } from '../network-profile.ts'
import { createSteps } from '../progress.ts'
import { edgeReports, requireLive } from '../status.ts'
import { isCodePrivate } from './earlier-edges.ts'
import { type Imported, type ImportedSite, importSite } from './hash-folder.ts'
import { type OwnedName, ownName } from './point-name.ts'
import type { PrivateValueOptions } from './private-values.ts'
import { openSession, type Session, type SessionOptions } from './publication-session.ts'
import { requireNotReserved } from './reserved-labels.ts'
import type { StoredSite } from './store-copies.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'
import type { VersionSource } from './version-notes.ts'

export interface FolderRequest extends SessionOptions, SelectionOptions, PrivateValueOptions {
  readonly folder: string
  readonly name: string
  /** This site exists as blocks already, and is published in place of the folder. */
  readonly imported?: ImportedSite | undefined
  /** The folder will not exist at the next publication. */
  readonly isTemporary?: boolean
  /** The folder is encrypted with this key. */
  readonly siteKey?: SiteKey
  /** An encrypted site gets another key, so that its present links do not open this version. */
  readonly newKey?: boolean | undefined
  /** The code of functions and the files that they guard are not encrypted. */
  readonly publicCode?: boolean | undefined
  /** `inxt history` shows it. */
  readonly source?: VersionSource | undefined
  /** Called when the edges store the content and before the name changes. Throw an error to cancel. */
  readonly onStored?: (site: { readonly name: string; readonly root: string }) => Promise<void>
}

export interface FolderSummary {
  readonly name: string
  readonly root: string
  readonly files: number
  readonly bytes: number
  /** So many names begin with a dot and were not published. */
  readonly hiddenLeftOut: number
  readonly skipped: readonly SkippedEntry[]
  /** Folders with pages but without index.html: their own address is not found. */
  readonly foldersWithoutIndex: readonly string[]
  /** The notes name rules of the site that have no effect. */
  readonly ruleNotes: readonly string[]
}

export interface StoredCode {
  /** It is missing if the site has no functions. */
  readonly serverCode?: {
    /** The operators of these edges can read the code and the guarded files. */
    readonly readers: 'everybody' | 'all edges' | 'admitted edges'
    readonly guardedFiles: number
    /** This is the path in the URL of one guarded file. */
    readonly guardedPath?: string | undefined
  }
}

export interface StoredFolder {
  readonly session: Session
  readonly owned: OwnedName
  readonly imported: ImportedSite
  /** This is the value of the Authorization header. */
  readonly grant: string
  readonly summary: FolderSummary & StoredSite & StoredCode
}

/**
 * Calls `action` when edges store the folder. `isLive` says whether the name will point to it, which costs gas. Faults:
 * name/*, config/unreadable, content/*, publish/*, chain/*, net/unreachable.
 */
export async function withStoredFolder<T>(
  request: FolderRequest,
  isLive: boolean,
  action: (stored: StoredFolder) => Promise<T>,
): Promise<T> {
  const { name, imported, edges } = await importFor(request)
  const summary = summaryOf(name, imported)
  await using session = await openSession(request, edges)
  const { account, monitor, steps, deadlineMs, copies } = session
  const next = { name, version: imported, makePublic: request.makePublic, publisher: account.wallet.address }
  const sameKey = request.newKey ? undefined : request.siteKey
  await keepEncrypted(account.chain, edges, { ...next, sameKey })
  const clearsFirst = isLive && (await becomesEncrypted(account.chain, edges, next))
  const owned = await ownName(
    account,
    name,
    isLive ? imported.root : undefined,
    session.confirm,
    steps,
    clearsFirst,
  )
  await request.siteKey?.store?.()
  const { root } = summary
  const grant = await signGrant(account.wallet, name, root)
  const stored = await uploadMissingBlocks({ imported, grant, root, copies, deadlineMs }, monitor, steps)
  const code = await storeCode(session, imported, name, grant)
  await request.onStored?.({ name, root })
  return await action({ session, owned, imported, grant, summary: { ...summary, ...stored, ...code } })
}

async function storeCode(
  session: Session,
  imported: ImportedSite,
  name: string,
  grant: string,
): Promise<StoredCode> {
  const { sealed, hasFunctions } = imported
  if (sealed === undefined)
    return hasFunctions ? { serverCode: { readers: 'everybody', guardedFiles: 0 } } : {}
  // The encrypted channel takes time to load, and most sites need none.
  const { sendCodeKey } = await import('./code-key.ts')
  const isOpen = await sendCodeKey(session, name, grant, sealed.key)
  const { guardedFiles, guardedPath } = sealed
  return { serverCode: { readers: isOpen ? 'all edges' : 'admitted edges', guardedFiles, guardedPath } }
}

/** Everything that can be checked before anything is spent. */
export async function importFor(request: FolderRequest): Promise<{
  readonly name: string
  readonly imported: ImportedSite
  readonly edges: readonly NetworkEdge[]
}> {
  const { label: name } = await normalizeLabel(request.name)
  requireNotReserved(name)
  const imported =
    request.imported ??
    (await importSite(request.folder, request, createSteps(request.onProgress), () =>
      isCodePrivate(request, name),
    ))
  return { name, imported, edges: await edgesFor(imported, request.network) }
}

export function summaryOf(name: string, imported: Imported): FolderSummary {
  const { root, files, bytes, skipped, foldersWithoutIndex, ruleNotes } = imported
  const hiddenLeftOut = skipped.filter(({ path }) => /(^|\/)\.[^/]+\/?$/.test(path)).length
  return {
    name,
    root: formatCid(root),
    files,
    bytes,
    hiddenLeftOut,
    skipped,
    foldersWithoutIndex,
    ruleNotes,
  }
}

/**
 * The live edges that accept a site of this size; first those that store its earlier version. Faults: net/unreachable,
 * bytes/too-large.
 */
async function edgesFor(imported: Imported, network: Network): Promise<readonly NetworkEdge[]> {
  const live = requireLive(await edgeReports(network))
  const { root } = imported.earlier ?? {}
  const [storing, others] = [true, false].map(stores =>
    live.filter(({ status }) => (root !== undefined && status.content.holds.includes(root)) === stores),
  )
  return acceptingEdges(imported, [...storing!, ...others!])
}

/** Fault bytes/too-large if there is none. */
export function acceptingEdges(
  { blocks }: Pick<Imported, 'blocks'>,
  live: ReturnType<typeof requireLive>,
): readonly NetworkEdge[] {
  const bytes = [...blocks.values()].reduce((sum, block) => sum + block.bytes, 0)
  const bytesMaxOf = ({ status }: (typeof live)[number]): number =>
    status.content.siteBytesMax ?? Number.POSITIVE_INFINITY
  const blocksMaxOf = ({ status }: (typeof live)[number]): number =>
    status.content.siteBlocksMax ?? Number.POSITIVE_INFINITY
  const large = live.filter(report => bytesMaxOf(report) >= bytes)
  if (large.length === 0) throw tooLarge(sizeText(bytes), sizeText(Math.max(...live.map(bytesMaxOf))))
  const accepting = large.filter(report => blocksMaxOf(report) >= blocks.size)
  if (accepting.length === 0)
    throw tooLarge(`${blocks.size} files and parts of files`, `${Math.max(...large.map(blocksMaxOf))}`)
  return accepting.map(({ edge }) => edge)
}

function tooLarge(size: string, most: string): Fault {
  return new Fault(
    'bytes/too-large',
    `the site is too large: it has ${size}, and the edges accept at most ${most}`,
    { hint: 'Publish fewer or smaller files. Operators can raise the limit with content.siteBytesMax.' },
  )
}
