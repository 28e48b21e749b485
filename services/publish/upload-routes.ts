// Uploads to an edge, and requests to store an uploaded site.
//
// They need a grant (check-grant.ts). Uploaded bytes count against the quota of the name (upload-quota.ts), so that no
// name fills the store, and expire unless the chain refers to them. When an upload is complete, other edges are asked
// to store it too, before any name refers to it. In a team, a stored block counts as missing unless the uploader may
// reuse it (services/privacy/content-rights.ts).

import { LRUCache } from 'lru-cache'
import { sizeText } from '../../base/bytes.ts'
import { disposeBytes } from '../../base/disposable-bytes.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import type { Block } from '../../content/dag/block.ts'
import { readUnverifiedCar } from '../../content/dag/car.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import type { Upload } from '../../content/replication/replicate-upload.ts'
import type { ReplicationController } from '../../content/replication/replication-controller.ts'
import type { BlockStore } from '../../content/store/block-store.ts'
import { freeSpaceAdvice } from '../../content/store/free-space-advice.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { requireValid, serve } from '../../edge/serve-route.ts'
import type { GrantCheck, GrantCheckOptions, Granted } from '../access/check-grant.ts'
import type { ContentRights } from '../privacy/content-rights.ts'
import { publisherApi, uploadBytesMax } from './api/publisher.ts'
import { createUploadQuota, type UploadQuota } from './upload-quota.ts'

export interface UploadsOptions extends GrantCheckOptions {
  readonly store: BlockStore
  readonly blocks: Blocks
  readonly rights: Pick<ContentRights, 'isUnlimited' | 'openUpload' | 'completeUpload' | 'requireVersion'>
  /** Called when an upload has displaced its own blocks. */
  readonly onStoreFull: () => void
  readonly replication: ReplicationController
  /** Asks other edges to store the root too; never throws. */
  readonly invite: (upload: Upload, authorization: string) => void
  /** Serves a root under its CID before a name refers to it; undefined if this edge does not. */
  readonly preview:
    | ((name: string, root: string, by: string) => Promise<{ readonly expiresAt: number }>)
    | undefined
  /** Whether the operator refuses this name or root. */
  readonly isDenied?: (name: string, root: string) => boolean
  readonly siteBytesMax: number
  /** The setting. The store lowers its own limit while the disk is short of space. */
  readonly storeBytesMax: number
  /** Content that no name refers to yet is stored this long. */
  readonly uploadTtlMs: number
  readonly steadyNow: () => number
}

/** Roots of one name that are fetched at once: a site and its zone. */
const fetchesMax = 2
const unpinnedUploadsMax = 1000

/** Two messages of the block writer in flight per upload. More would lengthen garbage collection pauses. */
const writingBytesMax = 2 * 1024 * 1024
const writingBlocksMax = 256

function withoutDenied(granted: GrantCheck, { isDenied }: UploadsOptions): GrantCheck {
  return {
    ...granted,
    async check(request) {
      const caller = await granted.check(request)
      if (isDenied?.(caller.grant.name, caller.grant.root))
        throw deniedFault(`this version of ${caller.grant.name}`)
      return caller
    },
  }
}

export function createUploadRoutes(options: UploadsOptions, check: GrantCheck): Routes {
  const granted = withoutDenied(check, options)
  const { store, replication, rights, steadyNow } = options
  const quota = createUploadQuota(options)
  const fetch = createFetch(options, quota)
  /** Uploads that a nearly full store took without pins. Their later blocks may have evicted the earlier ones. */
  const unpinned = new LRUCache<string, true>({ max: unpinnedUploadsMax })

  const missing = serve(publisherApi.missing, granted, async ({ caller: { grant, account }, body }) => {
    const root = parseCid(grant.root)
    const upload = rights.openUpload(account, grant.root)
    replication.uploadBegun(root, steadyNow())
    // Whoever may read a root may read the blocks pinned for it, and a key for previews could name a public root here.
    const mayPin = await options.access
      .require(account, 'publish', grant.name, { isUpload: true })
      .catch(withoutFault)
    const absent: string[] = []
    for (const text of body.cids) {
      await inSlice()
      const cid = parseCid(text)
      const sizeBytes = (await upload.mayReuse(cid)) ? await store.sizeBytes(cid) : undefined
      if (sizeBytes === undefined) absent.push(formatCid(cid))
      if (mayPin === undefined) continue
      // Above the quota a block is not pinned. It stays while nothing else needs the space.
      if (!quota.hasRoom(grant.name, grant.root, sizeBytes ?? Number.POSITIVE_INFINITY, steadyNow())) continue
      const { pinnedBytes } = store.usage()
      if (!replication.blockUploaded(root, cid, steadyNow())) unpinned.set(grant.root, true)
      quota.count(grant.name, grant.root, store.usage().pinnedBytes - pinnedBytes, steadyNow())
    }
    return { missing: absent }
  })

  const take = serve(publisherApi.blocks, granted, async ({ caller, body, query }) => {
    const { grant } = caller
    const root = parseCid(grant.root)
    const upload = rights.openUpload(caller.account, grant.root)
    const { blocks } = await readUnverifiedCar(body, { blocksMax: 100_000, bytesMax: uploadBytesMax })
    const put = async ({ cid, bytes }: Block): Promise<number> => {
      const sizeBytes = bytes.length
      await options.blocks.put({ cid, bytes })
      disposeBytes(bytes)
      upload.received(cid)
      if (!replication.blockUploaded(root, cid, steadyNow())) {
        quota.notPinned(grant.name, grant.root, sizeBytes)
        unpinned.set(grant.root, true)
      }
      return sizeBytes
    }
    let stored = 0
    const writes: Promise<number>[] = []
    let bytes = 0
    for await (const block of blocks) {
      await inSlice()
      requireValid(caller, 'publish/refused')
      quota.admit(grant.name, grant.root, block.bytes.length, steadyNow())
      const written = put(block)
      // Reported when it is awaited.
      written.catch(() => {})
      writes.push(written)
      stored++
      bytes += block.bytes.length
      while (bytes >= writingBytesMax || writes.length >= writingBlocksMax) bytes -= await writes.shift()!
    }
    await Promise.all(writes)
    return { stored, ...(query.complete && (await completeUpload(caller))) }
  })

  const complete = serve(publisherApi.complete, granted, ({ caller }) => completeUpload(caller))

  async function completeUpload(caller: Granted) {
    const checked = rights.completeUpload(caller.account, caller.grant.root)
    await checked
      .then(() => fetch(caller))
      .catch(error => {
        const isDisplaced = isFault(error, 'content/missing') && unpinned.has(caller.grant.root)
        throw isDisplaced ? refuseUpload(options, caller.grant.name, error) : error
      })
    requireValid(caller, 'publish/refused')
    options.invite(caller.grant, caller.authorization)
    return { complete: true as const }
  }

  // It does not wait for the fetch, because publishers count provider records.
  const hold = serve(publisherApi.hold, granted, ({ caller }) => {
    const { account, grant } = caller
    const held = rights.isUnlimited(account)
      ? fetch(caller)
      : rights.requireVersion(account, grant.root).then(() => fetch(caller))
    held.catch(withoutFault)
    return { taken: true as const }
  })

  const preview = serve(publisherApi.preview, granted, async ({ caller: { grant, account } }) => {
    if (options.preview === undefined)
      throw new Fault('publish/refused', 'this edge serves sites under their names only')
    await rights.requireVersion(account, grant.root)
    return { expiresAt: (await options.preview(grant.name, grant.root, account)).expiresAt }
  })

  return { ...missing, ...take, ...complete, ...hold, ...preview }
}

function refuseUpload(
  { store, storeBytesMax, onStoreFull }: UploadsOptions,
  name: string,
  cause: unknown,
): Fault {
  onStoreFull()
  const { bytesMax } = store.usage()
  const remedy = bytesMax < storeBytesMax ? 'free space on its disk' : 'raise store.bytesMax'
  const what = `the block store of ${sizeText(bytesMax)} has no space left for this version of ${name}`
  return new Fault('store/full', what, {
    cause,
    meaning: 'The edge has not stored the version. Published sites are not affected.',
    hint: `The operator of the edge can ${remedy}. ${freeSpaceAdvice}`,
  })
}

/**
 * Stores all of a granted root. Its blocks count against the quota of the name while they arrive, and the fetch ends
 * when that is used up or the signer loses the right. Throws Fault publish/refused at once if it is used up already;
 * rejects as `holdUploaded`.
 */
function createFetch({ replication, steadyNow }: UploadsOptions, quota: UploadQuota) {
  const under = new Map<string, Set<string>>()
  return (caller: Granted): Promise<void> => {
    const { name, root } = caller.grant
    quota.admit(name, root, 0, steadyNow())
    const roots = under.get(name) ?? new Set()
    const isFirst = !roots.has(root)
    if (isFirst && roots.size >= fetchesMax) {
      throw new Fault('publish/refused', `${roots.size} versions of ${name} are being fetched here`, {
        hint: 'Try again when they have arrived.',
      })
    }
    under.set(name, roots.add(root))
    const held = replication.holdUploaded(parseCid(root), steadyNow(), ({ addedBytes }) => {
      requireValid(caller, 'publish/refused')
      return quota.admitFetched(name, root, addedBytes, steadyNow())
    })
    return held.finally(() => {
      if (isFirst) roots.delete(root)
      if (roots.size === 0) under.delete(name)
    })
  }
}
