// Points a name to a version that was published before, by one transaction: `inxt promote` and `inxt rollback`.
//
// First the edges must store all of it. An edge fetches what it lacks from others. If no edge has the version any more,
// it is uploaded again from the folder that the caller names.

import type { CID } from 'multiformats/cid'
import { publisherApi } from '../../base/api/publisher.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { becomesEncrypted, keepEncrypted } from '../encryption/keep-encrypted.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network-profile.ts'
import { liveEdges } from '../status.ts'
import { hashFiles, type Imported } from './hash-folder.ts'
import { ownName } from './point-name.ts'
import {
  goLive,
  type LiveVersion,
  openSession,
  type Session,
  type SessionOptions,
} from './publication-session.ts'
import { sealPrivateFiles } from './seal-private-files.ts'
import { type StoredSite, storeCopies } from './store-copies.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'
import { readAccess } from './version-access.ts'

export interface SwitchRequest extends SessionOptions, SelectionOptions {
  /** The name has no suffix. */
  readonly name: string
  /** The version is named by its CID. */
  readonly root: string
  /** If no edge stores the version any more, it is uploaded again from this folder. */
  readonly folder?: string | undefined
}

export interface SwitchedVersion extends LiveVersion, StoredSite {
  readonly name: string
  readonly root: string
}

/** Edges that look for the version before it counts as lost. */
const edgesAsked = 3
const fetchTimeoutMs = 600_000

/** Faults: name/*, content/missing, publish/*, chain/*, net/unreachable. */
export async function switchVersion(request: SwitchRequest): Promise<SwitchedVersion> {
  const { name, network } = request
  const root = parseCid(request.root)
  await using session = await openSession(request, await liveEdges(network))
  const { account, confirm, steps } = session
  const next = { name, version: root, makePublic: request.makePublic, publisher: account.wallet.address }
  await keepEncrypted(account.chain, session.edges, next)
  const clearsFirst = await becomesEncrypted(account.chain, session.edges, next)
  const owned = await ownName(account, name, root, confirm, steps, clearsFirst)
  const grant = await signGrant(account.wallet, name, formatCid(root))
  const stored = await ensureStored(session, request, root, grant)
  await ensureCodeKey(session, request, root, grant)
  const live = await goLive(session, owned, root, { dropEarlier: request.dropEarlier })
  return { name, root: formatCid(root), ...stored, ...live }
}

async function ensureStored(
  session: Session,
  request: SwitchRequest,
  cid: CID,
  grant: string,
): Promise<StoredSite> {
  const { monitor, steps, deadlineMs, copies } = session
  const root = formatCid(cid)
  let misses = 0
  const fetchAt = async (edge: NetworkEdge): Promise<number> => {
    const call = { authorization: grant, timeoutMs: fetchTimeoutMs, signal: monitor.signalOf(edge) }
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
    return await storeCopies({ root, copies, deadlineMs }, monitor, steps, fetchAt)
  } catch (cause) {
    if (misses === 0 || isFault(cause, 'publish/too-few-copies')) throw cause
    if (request.folder === undefined) {
      throw new Fault('content/missing', `no edge stores ${root} any more`, {
        hint: 'Name a folder with the files of that version: --folder PATH uploads them again.',
        cause,
      })
    }
  }
  const { imported } = await importVersion(request.folder, request, root)
  return uploadMissingBlocks({ imported, grant, root, copies, deadlineMs }, monitor, steps)
}

/** A version whose key the edges of this name lack would answer with errors only. */
async function ensureCodeKey(
  session: Session,
  request: SwitchRequest,
  cid: CID,
  grant: string,
): Promise<void> {
  using blocks = readBlocksFrom(session.monitor.live())
  const { keyId } = await readAccess(blocks.get, cid)
  if (keyId === undefined) return
  const { hasCodeKey, sendCodeKey } = await import('./code-key.ts')
  if (await hasCodeKey(session, grant, keyId)) return
  const root = formatCid(cid)
  const key =
    request.folder === undefined ? undefined : (await importVersion(request.folder, request, root)).key
  if (key === undefined)
    throw new Fault(
      'content/missing',
      `the edges of ${request.name} do not have the key of the code of ${root}`,
      {
        hint: `Publish its files under this name: inxt publish FOLDER ${request.name}`,
      },
    )
  await sendCodeKey(session, request.name, grant, key)
}

/** Fault input/invalid unless the folder is the version `root`, with private or with public code. */
async function importVersion(
  folder: string,
  selection: SelectionOptions,
  root: string,
): Promise<{ imported: Imported; key?: Uint8Array }> {
  const scan = await scanFolder(folder, selection)
  const imported = await hashFiles(scan)
  if (formatCid(imported.root) === root) return { imported }
  if (!scan.files.has(optionsFile))
    throw new Fault('input/invalid', `${folder} contains ${formatCid(imported.root)}, not ${root}`, {
      hint: 'Check out the files of that version first.',
    })
  const encrypted = await sealPrivateFiles(scan)
  const again = await hashFiles(encrypted.scan)
  if (formatCid(again.root) === root) return { imported: again, key: encrypted.sealed.key }
  throw new Fault(
    'input/invalid',
    `${folder} is not the version ${root}, or another machine has encrypted its code`,
    {
      hint: 'Check out the files of that version, and publish them with `inxt publish`.',
    },
  )
}
