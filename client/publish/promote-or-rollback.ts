// Points a name to a version that was published before, by one transaction: `inxt promote` and `inxt rollback`.
//
// First the edges must store all of it. An edge fetches what it lacks from others. If no edge has the version any more,
// it is uploaded again from the folder that the caller names.

import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { previews } from '../../edge/sites/environment-file.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { requireProgress } from '../checks/chain-progress.ts'
import { checkPromotion } from '../gate/check-version.ts'
import { passGate } from '../gate/gate.ts'
import { liveSiteOf } from '../gate/live-site.ts'
import type { CommitOptions } from '../gate/older-commit.ts'
import { checkEnvironment } from '../gate/other-environment.ts'
import { notePublished } from '../gate/published-here.ts'
import { listPreviews } from '../io/preview-list.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { readProtectedPaths } from '../rules/public-files.ts'
import { PublicationTest, type TestedVersion } from '../smoke-test/publication-test.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import type { VersionFiles } from './import-version.ts'
import { importVersion } from './import-version.ts'
import { cidOf, contenthashOf } from './point-name.ts'
import { confirmPreviewBuild } from './preview-build.ts'
import { openSession, type Session, type SessionOptions } from './publication-session.ts'
import { readLiveRedirects } from './read-live-version.ts'
import { ReplacedVersion, type Replacement } from './replaced-version.ts'
import { siteUrls } from './site-urls.ts'
import { copiesCheck, type StoredSite, storeCopies } from './store-copies.ts'
import { confirmLaterVersion, type UndoOptions } from './undo.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'
import { readAccess } from './version-access.ts'
import { versionHost } from './version-notes.ts'

export interface SwitchRequest
  extends SessionOptions,
    VersionFiles,
    Omit<CommitOptions, 'onWarning'>,
    UndoOptions {
  /** Name without the suffix. */
  readonly name: string
  /** CID of the version. */
  readonly root: string
  /** Folder to upload the version from again if no edge stores it any more. */
  readonly folder?: string | undefined
}

export interface SwitchedVersion extends TestedVersion, StoredSite, Replacement {
  readonly name: string
  readonly root: string
  /** Addresses of the version that a rollback has replaced. `listVersions` has the link that opens it. */
  readonly replacedUrls?: readonly string[]
}

/** Number of edges that search for the version before it counts as lost. */
const edgesAsked = 3
const fetchTimeoutMs = 600_000

/**
 * `isReturn` says that the version has been live, so it is neither tested nor are its migrations applied. Faults:
 * name/*, content/missing, publish/*, chain/*, net/unreachable.
 */
export async function switchVersion(
  request: SwitchRequest,
  { isReturn = false } = {},
): Promise<SwitchedVersion> {
  const { name } = request
  const cid = parseCid(request.root)
  const root = formatCid(cid)
  await using session = await openSession(request, name)
  // Edges that lag do not stop a rollback, but a frozen endpoint would never confirm its transaction.
  await requireProgress(session.account.chain, [], session.copies)
  const owned = await session.prepareName({ name, version: cid }, true)
  await confirmLaterVersion(request, session.account.chain, owned, contenthashOf(cid))
  const granted = async () =>
    new StoredVersion(session, request, root, await signGrant(session.account.wallet, name, root))
  const version = await granted()
  const stored = await version.ensureStored()
  const ensureStored = copiesCheck(session, root, async () => (await granted()).ensureStored())
  const { blocks } = session
  const next = { name: owned, root: cid, get: blocks.get }
  using test = isReturn ? undefined : new PublicationTest(session, request, next)
  await session.keepProtection(owned, cid)
  const { builtFor } = (await listPreviews()).find(preview => preview.cid === root) ?? {}
  // A rollback can name a preview too. A plain one may have the same files as an earlier version.
  if (!isReturn || (builtFor ?? previews) !== previews)
    await checkEnvironment(liveSiteOf(session, name), { ...next, builtFor }, request)
  const commit = isReturn ? undefined : await checkPromotion(liveSiteOf(session, name), next, request)
  if (!isReturn) await confirmPreviewBuild(request, name, versionFiles(blocks.get, cid))
  const { keyId } = await readAccess(blocks.get, cid)
  if (keyId !== undefined) await version.ensureCodeKey(keyId)
  // With HTTP/1.1, a separate reader keeps many folders from delaying the smoke test.
  using compared = readBlocksFrom(session.monitor.live(), session.account.chain)
  using replaced = new ReplacedVersion(owned, compared.get, cid)
  const originWarning = await replaced.keepOrigin(request)
  const { findings, changes } = await replaced.inspect(() => session.notes(name))
  await passGate(
    findings.map(finding => ({ ...finding, isWarning: isReturn })),
    request,
  )
  await ensureStored()
  const goLive = () => session.goLive(owned, cid, ensureStored, { dropEarlier: request.dropEarlier, changes })
  const live = test
    ? await test.deploy({ holders: stored.holders, goLive })
    : { ...(await goLive()), removedPages: [] }
  await notePublished(request.repository, name, { root, commit })
  if (originWarning !== undefined) request.onWarning?.(originWarning)
  const switched = { name, root, ...stored, ...live, ...(await replaced.describe()) }
  const undone = cidOf(owned.contenthash)
  if (!isReturn || live.droppedEarlier || undone === undefined || undone === root) return switched
  const host = versionHost(undone, name, request.network.suffix)
  return host === undefined ? switched : { ...switched, replacedUrls: siteUrls(host, session.monitor.live()) }
}

/** Makes sure that the edges have all that a version needs. */
class StoredVersion {
  readonly #session: Session
  readonly #request: SwitchRequest
  readonly #root: string
  readonly #grant: string

  constructor(session: Session, request: SwitchRequest, root: string, grant: string) {
    this.#session = session
    this.#request = request
    this.#root = root
    this.#grant = grant
  }

  async ensureStored(): Promise<StoredSite> {
    const { monitor, steps } = this.#session
    const { folder } = this.#request
    const root = this.#root
    let misses = 0
    const fetchAt = async (edge: NetworkEdge): Promise<number> => {
      const call = { authorization: this.#grant, timeoutMs: fetchTimeoutMs, signal: monitor.signalOf(edge) }
      if (misses === edgesAsked) throw new Fault('content/missing', `${edge.address} was not asked`)
      await steps
        .step(`${edge.address} stores all of ${root}`, () => callEdge(edge, publisherApi.complete, call))
        .catch(error => {
          if (isFault(error, 'content/missing')) misses++
          throw error
        })
      return 0
    }
    try {
      return await storeCopies(this.#session, root, fetchAt)
    } catch (cause) {
      if (misses === 0 || isFault(cause, 'publish/too-few-copies')) throw cause
      if (folder === undefined) {
        throw new Fault('content/missing', `no edge stores ${root} any more`, {
          meaning: 'Edges delete versions that no site keeps. A team also withholds those of other sites.',
          hint: 'Specify a folder with the files of that version: --folder PATH uploads them again.',
          cause,
        })
      }
    }
    const { imported } = await this.#import(folder)
    return uploadMissingBlocks(this.#session, imported, this.#grant)
  }

  async #import(folder: string) {
    const { account, edges } = this.#session
    const paths = account.chain.addresses.builtIn
      ? undefined
      : await readProtectedPaths(edges, this.#request.name)
    const readLive = () => readLiveRedirects({ ...this.#request, site: this.#request.name })
    return importVersion(folder, this.#root, { ...this.#request, readLiveRedirects: readLive }, paths)
  }

  /** A version whose key the edges of this name lack would answer with errors only. */
  async ensureCodeKey(keyId: string): Promise<void> {
    const { name, folder } = this.#request
    const { hasCodeKey, sendCodeKey } = await import('./code-key.ts')
    const isStored = await hasCodeKey(this.#session, this.#grant, keyId).catch(error => {
      // While a replica is silent, the key from the folder can be sent again.
      if (folder === undefined || !isFault(error, 'net/unreachable')) throw error
    })
    if (isStored) return
    const key = folder === undefined ? undefined : (await this.#import(folder)).key
    if (key === undefined)
      throw new Fault(
        'content/missing',
        `the edges of ${name} do not have the key of the code of ${this.#root}`,
        {
          hint: `Publish its files under this name: inxt publish FOLDER ${name}`,
        },
      )
    await sendCodeKey(this.#session, name, this.#grant, key)
  }
}
