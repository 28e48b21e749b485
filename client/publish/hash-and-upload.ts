// The first part of a publication: hashes a folder, makes sure that the wallet may use the name, and uploads what the
// edges lack. Nothing changes for visitors.

import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { publishingRefusal } from '../access/rights.ts'
import { requireProgress } from '../checks/chain-progress.ts'
import { type EdgeReport, edgeReports, requireLive } from '../edges/status.ts'
import type { SiteKey } from '../encryption/site-key.ts'
import { checkFiles } from '../gate/check-version.ts'
import { liveSiteOf } from '../gate/live-site.ts'
import type { FormerHost } from '../gate/lost-protection.ts'
import type { CommitOptions } from '../gate/older-commit.ts'
import { checkEnvironment, type EnvironmentOptions } from '../gate/other-environment.ts'
import type { PrivateValueOptions } from '../gate/private-values.ts'
import { addressesOf, type Network, type NetworkEdge } from '../network/network-profile.ts'
import { openToRead } from '../network/open-to-read.ts'
import { createSteps } from '../operations/progress.ts'
import { confirmWeakening, describePublicFiles } from '../rules/keep-protection.ts'
import { readProtectedPaths } from '../rules/public-files.ts'
import { awaitRegistration } from './await-registration.ts'
import { checkNewNetwork, checkOpenNetwork, warnIfUndelegated } from './delegation-warning.ts'
import { type Imported, type ImportedSite, importSite } from './hash-folder.ts'
import type { OwnedName } from './point-name.ts'
import { keepsPrivate } from './preview-links.ts'
import { type LocalVersion, openSession, type Session, type SessionOptions } from './publication-session.ts'
import { readLiveRedirects } from './read-live-version.ts'
import { localTree } from './read-local-folder.ts'
import { requireNotReserved } from './reserved-labels.ts'
import { copiesCheck, type StoredSite } from './store-copies.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'
import type { VersionSource } from './version-notes.ts'

export interface FolderRequest
  extends SessionOptions,
    SelectionOptions,
    PrivateValueOptions,
    FormerHost,
    Pick<EnvironmentOptions, 'siteEnvironment'>,
    Omit<CommitOptions, 'onWarning'> {
  readonly folder: string
  readonly name: string
  /** Site already imported as blocks, published instead of the folder. */
  readonly imported?: ImportedSite | undefined
  /** Replaces the inspection of the folder. */
  readonly flaws?: NonNullable<ImportedSite['flaws']>
  /** Whether the folder will be gone by the next publication. */
  readonly isTemporary?: boolean
  /** Account that sent the folder from another machine. Each sender's code is encrypted with its own secret. */
  readonly sender?: string | undefined
  /** Key to encrypt the folder with. */
  readonly siteKey?: SiteKey
  /** Rotate the key of an encrypted site, so that existing links do not open this version. */
  readonly newKey?: boolean | undefined
  /** Leave function code and the files it guards unencrypted. */
  readonly publicCode?: boolean | undefined
  /** Shown by `inxt history`. */
  readonly source?: VersionSource | undefined
  /** Content hash of the site when the build began. */
  readonly liveBeforeBuild?: string | undefined
  /** When the build began, in ms since the epoch. Of two overlapping jobs, the later one wins. */
  readonly startedAt?: number | undefined
  /** Called as soon as this publication has registered a new name. */
  readonly onRegistered?: () => Promise<void>
  /** Called when the edges store the content and before the name changes. Throw an error to cancel. */
  readonly onStored?: (site: { readonly name: string; readonly root: string }) => Promise<void>
}

export interface FolderSummary
  extends Pick<Imported, 'files' | 'bytes' | 'skipped' | 'foldersWithoutIndex' | 'ruleNotes'> {
  readonly name: string
  readonly root: string
  /** Number of dotfiles left out of the publication. */
  readonly hiddenLeftOut: number
}

export interface StoredCode {
  /** Absent if the site has no functions. */
  readonly serverCode?: {
    /** Who can read the code and the guarded files; for edges, their operators. */
    readonly readers: 'everybody' | 'all edges' | 'admitted edges'
    readonly guardedFiles: number
    /** URL path of one guarded file. */
    readonly guardedPath?: string | undefined
  }
}

export interface PreparedUpload {
  readonly session: Session
  readonly owned: OwnedName
  readonly imported: ImportedSite
  /** Resolves when edges store the folder. `ensureStored` uploads again what they have deleted since. */
  readonly upload: () => Promise<
    FolderSummary & StoredSite & StoredCode & { ensureStored: () => Promise<void> }
  >
}

/**
 * Does all that precedes the upload, and the upload too if that precedes the registration. `stack` ends the session.
 * `isLive` says whether the name will point to the folder. Faults: name/*, config/unreadable, content/*, publish/*,
 * chain/*, net/unreachable.
 */
export async function prepareUpload(
  request: FolderRequest,
  isLive: boolean,
  stack: AsyncDisposableStack,
): Promise<PreparedUpload> {
  const name = await nameOf(request)
  const importing = importFolder(request, name)
  const preparing = importing.then((imported): LocalVersion => {
    const { get } = localTree(imported)
    return { get, chooseEdges: reports => edgesFor(imported, request, reports) }
  })
  const session = stack.use(await openSession(request, name, preparing))
  const imported = await importing
  const summary = summaryOf(name, imported)
  const statuses = session.reports.flatMap(({ status }) => status ?? [])
  if (isLive) await requireProgress(session.account.chain, statuses, session.copies)
  await checkFiles(liveSiteOf(session, name), { ...localTree(imported), ...imported }, isLive, request)
  if (isLive)
    await checkEnvironment(
      liveSiteOf(session, name),
      { ...localTree(imported), root: imported.root },
      request,
    )
  const sameKey = request.newKey ? undefined : request.siteKey
  const { sealed, hasFunctions, hasOrigins } = imported
  const needsTrust = sealed !== undefined || hasFunctions || hasOrigins || request.edges !== undefined
  const trust = needsTrust ? await planTrustOf(session, request, name) : undefined
  const { root } = summary
  const store = async () =>
    uploadMissingBlocks(session, imported, await signGrant(session.account.wallet, name, root))
  let early: { readonly stored: StoredSite; readonly at: number } | undefined
  const owned = await session.prepareName({ name, version: imported, sameKey }, isLive, async () => {
    if (!uploadsFirst(session)) return
    // After an interruption, the key makes the next run continue, and refuse a version that is not encrypted.
    await request.siteKey?.store?.()
    early = { stored: await store(), at: Date.now() }
  })
  if (owned.isNew) await request.onRegistered?.()
  // Migrations do not wait for the name.
  if (early !== undefined && hasFunctions) await awaitRegistration(session.monitor, name)
  await trust?.store()
  if (isLive) await session.keepProtection(owned, imported)
  if (request.imported !== undefined) {
    const change = {
      chain: session.account.chain,
      edges: session.edges,
      name: owned,
      blocks: localTree(imported),
    }
    await confirmWeakening(request, await describePublicFiles(change, imported.root))
  }
  if (early === undefined) await request.siteKey?.store?.()
  const grant = await signGrant(session.account.wallet, name, root)
  const upload = async () => {
    const isPrivate = session.account.chain.addresses.builtIn !== undefined
    const [stored] = await Promise.all([
      early?.stored ?? uploadMissingBlocks(session, imported, grant),
      isPrivate
        ? owned.isNew && checkNewNetwork(session.reports, request)
        : checkOpenNetwork(session.reports, request),
    ])
    const ensureStored = copiesCheck(session, root, store, early?.at)
    return { ...summary, ...stored, ...(await storeCode(session, imported, name, grant)), ensureStored }
  }
  return { session, owned, imported, upload }
}

/** A name cannot be released, so a team registers it after the upload. */
function uploadsFirst({ isTeam, rights, account }: Session): boolean {
  return isTeam && rights.isFree && !publishingRefusal(rights, account.wallet.address)
}

/** A static site needs none of this code, which takes time to load. */
async function planTrustOf({ account, edges }: Session, request: FolderRequest, name: string) {
  const { planTrust } = await import('../trust/require-trust.ts')
  return planTrust(account.chain, { ...request, network: { edges } }, name)
}

async function storeCode(
  session: Session,
  imported: ImportedSite,
  name: string,
  grant: string,
): Promise<StoredCode> {
  const { sealed, hasFunctions } = imported
  const unencrypted: StoredCode = hasFunctions
    ? { serverCode: { readers: 'everybody', guardedFiles: 0 } }
    : {}
  if (sealed === undefined) return unencrypted
  // The encrypted channel takes time to load, and most sites need none.
  const { sendCodeKey } = await import('./code-key.ts')
  const isOpen = await sendCodeKey(session, name, grant, sealed.key)
  const { codeFiles, guardedFiles, guardedPath } = sealed
  if (codeFiles === 0) return unencrypted
  return { serverCode: { readers: isOpen ? 'all edges' : 'admitted edges', guardedFiles, guardedPath } }
}

/** Checks everything that can be checked before anything is spent. */
export async function importFor(request: FolderRequest) {
  const name = await nameOf(request)
  const imported = await importFolder(request, name)
  return { name, imported, edges: edgesFor(imported, request, await edgeReports(request.network)) }
}

async function nameOf(request: FolderRequest): Promise<string> {
  const { label } = await normalizeLabel(request.name)
  requireNotReserved(label)
  return label
}

async function importFolder(request: FolderRequest, name: string): Promise<ImportedSite> {
  if (request.imported !== undefined) return request.imported
  // The edges answer while the folder is read.
  const paths = readPathsToEncrypt(request, name)
  paths.catch(() => {})
  const steps = createSteps(request.onProgress)
  const options = { ...request, readLiveRedirects: () => readLiveRedirects({ ...request, site: name }) }
  return importSite(request.folder, options, steps, !request.publicCode, () => isTeam(request.network), paths)
}

/** A private network withholds protected files, and a site with a key for its readers is encrypted as a whole. */
async function readPathsToEncrypt(request: FolderRequest, name: string) {
  const { network, siteKey } = request
  const isNeeded = siteKey === undefined && (await addressesOf(network)).builtIn === undefined
  return isNeeded ? readProtectedPaths(network.edges, name) : undefined
}

async function isTeam(network: Network): Promise<boolean> {
  if ((await addressesOf(network)).builtIn === undefined) return false
  await using chain = await openToRead(network)
  return await keepsPrivate(chain)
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
function edgesFor(
  imported: Imported,
  request: FolderRequest,
  reports: readonly EdgeReport[],
): readonly NetworkEdge[] {
  const live = requireLive(reports)
  warnIfUndelegated(live, request)
  const stores = ({ status }: (typeof live)[number]): number =>
    Number(status.content.holds.some(root => root === imported.earlier?.root))
  return acceptingEdges(
    imported,
    live.sort((a, b) => stores(b) - stores(a)),
  )
}

/** Fault bytes/too-large if there is none. */
export function acceptingEdges(
  { blocks }: Pick<Imported, 'blocks'>,
  live: ReturnType<typeof requireLive>,
): readonly NetworkEdge[] {
  const bytes = [...blocks.values()].reduce((sum, block) => sum + block.bytes, 0)
  const large = live.filter(({ status }) => status.content.siteBytesMax >= bytes)
  const most = (limit: 'siteBytesMax' | 'siteBlocksMax', among = live): number =>
    Math.max(...among.map(({ status }) => status.content[limit]))
  if (large.length === 0) throw tooLarge(sizeText(bytes), sizeText(most('siteBytesMax')))
  const accepting = large.filter(({ status }) => status.content.siteBlocksMax >= blocks.size)
  if (accepting.length === 0)
    throw tooLarge(`${blocks.size} files and parts of files`, `${most('siteBlocksMax', large)}`)
  return accepting.map(({ edge }) => edge)
}

function tooLarge(size: string, most: string): Fault {
  return new Fault(
    'bytes/too-large',
    `the site is too large: it has ${size}, and the edges accept at most ${most}`,
    { hint: 'Publish fewer or smaller files. Operators can raise the limit with content.siteBytesMax.' },
  )
}
