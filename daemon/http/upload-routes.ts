// Uploads to an edge, and requests to store an uploaded site.
//
// They need a grant (check-grant.ts). Uploaded bytes count against the quota of the name (upload-quota.ts), so that no
// name fills the store, and expire unless the chain refers to them. When an upload is complete, other edges are asked
// to store it too, before any name refers to it.

import { blocksPath, completePath, holdPath, missingPath, previewPath } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { type Block, blockBytesMax } from '../../content/dag/block.ts'
import { readCar } from '../../content/dag/car.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Upload } from '../../content/replication/replicate-upload.ts'
import type { ReplicationController } from '../../content/replication/replication-controller.ts'
import type { BlockStore } from '../../content/store/block-store.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { RouteRequest, Routes } from '../../edge/dependencies.ts'
import { collectJson } from '../../edge/semantics/body.ts'
import type { Grant } from '../../registry-contract/signed/upload-grant.ts'
import type { GrantCheck, GrantCheckOptions } from './check-grant.ts'
import { createUploadQuota, type UploadQuota } from './upload-quota.ts'

export interface UploadsOptions extends GrantCheckOptions {
  readonly store: BlockStore
  readonly blocks: Blocks
  readonly replication: ReplicationController
  /** Asks other edges to store the root too; never throws. */
  readonly invite: (upload: Upload, authorization: string) => void
  /** Serves a root under its CID before a name refers to it; undefined if this edge does not. */
  readonly preview: ((name: string, root: string) => { readonly expiresAt: number }) | undefined
  readonly siteBytesMax: number
  /** How long content is stored that no name refers to yet. */
  readonly uploadTtlMs: number
  readonly steadyNow: () => number
}

/** 5,000 CIDs of 60 bytes with their quotes, and room. */
const questionBytesMax = 512 * 1024
const cidsMax = 5000
/** Twice what `inxt publish` sends at once: it stops at the first block past 4 MiB. */
const streamBytesMax = 8 * 1024 * 1024
/** Roots of one name that are fetched at once: a site and its zone. */
const fetchesMax = 2

/** Blocks of an upload that are written at a time: each pause for the disk costs a change of threads. */
const writtenBytesMax = 4 * 1024 * 1024

const json = (value: unknown): { status: number; json: unknown } => ({ status: 200, json: value })

export function createUploadRoutes(options: UploadsOptions, check: GrantCheck): Routes {
  const { store, replication, steadyNow } = options
  const quota = createUploadQuota(options)
  const fetch = createFetch(options, quota)
  const granted = (request: RouteRequest): ReturnType<GrantCheck> => {
    const { grant, authorization } = check(request)
    // Quotas count by the canonical form of the root.
    return { grant: { ...grant, root: formatCid(parseCid(grant.root)) }, authorization }
  }

  const missing = async (request: RouteRequest) => {
    const { grant } = granted(request)
    const question = (await collectJson(request.body, questionBytesMax)) as { cids?: unknown } | null
    const cids = question?.cids
    if (!Array.isArray(cids) || cids.length > cidsMax)
      throw new Fault('bytes/malformed', '"cids" must be a list')
    const asked = cids.map(cid => parseCid(String(cid)))
    const sizes = await Promise.all(asked.map(cid => store.sizeBytes(cid)))
    const root = parseCid(grant.root)
    for (const [i, cid] of asked.entries()) {
      // Above the quota a block is not pinned. It stays while nothing else needs the space.
      if (!quota.hasRoom(grant.name, grant.root, sizes[i] ?? Number.POSITIVE_INFINITY, steadyNow())) continue
      const { pinnedBytes } = store.usage()
      replication.blockUploaded(root, cid, steadyNow())
      quota.count(grant.name, grant.root, store.usage().pinnedBytes - pinnedBytes, steadyNow())
    }
    return json({ missing: asked.filter((_, i) => sizes[i] === undefined).map(formatCid) })
  }

  const take = async (request: RouteRequest) => {
    const { grant } = granted(request)
    const root = parseCid(grant.root)
    const { blocks } = await readCar(request.body, { blocksMax: 100_000, bytesMax: streamBytesMax })
    const put = async ({ cid, bytes }: Block): Promise<void> => {
      await options.blocks.put({ cid, bytes })
      if (!replication.blockUploaded(root, cid, steadyNow()))
        quota.notPinned(grant.name, grant.root, bytes.length)
    }
    let stored = 0
    let writes: Promise<void>[] = []
    let bytes = 0
    for await (const block of blocks) {
      quota.admit(grant.name, grant.root, block.bytes.length, steadyNow())
      const written = put(block)
      // Reported when it is awaited.
      written.catch(() => {})
      writes.push(written)
      stored++
      bytes += block.bytes.length
      if (bytes < writtenBytesMax) continue
      await Promise.all(writes)
      ;[writes, bytes] = [[], 0]
    }
    await Promise.all(writes)
    return json({ stored })
  }

  const complete = async (request: RouteRequest) => {
    const { grant, authorization } = granted(request)
    await fetch(grant)
    options.invite(grant, authorization)
    return json({ complete: true })
  }

  /** Sent by the edge that received the upload. Does not wait for the fetch: publishers count provider records. */
  const hold = async (request: RouteRequest) => {
    const { grant } = granted(request)
    fetch(grant).catch(error => {
      if (!isFault(error)) throw error
    })
    return json({ taken: true })
  }

  return {
    [`POST ${missingPath}`]: { bytesMax: questionBytesMax, answer: missing },
    [`POST ${blocksPath}`]: { bytesMax: streamBytesMax + blockBytesMax, answer: take },
    [`POST ${completePath}`]: { bytesMax: 1024, answer: complete },
    [`POST ${holdPath}`]: { bytesMax: 1024, answer: hold },
    [`POST ${previewPath}`]: { bytesMax: 1024, answer: previewAnswer(options, granted) },
  }
}

function previewAnswer({ preview }: UploadsOptions, granted: GrantCheck) {
  return async (request: RouteRequest) => {
    const { name, root } = granted(request).grant
    if (preview === undefined)
      throw new Fault('publish/refused', 'this edge serves sites under their names only')
    return json({ expiresAt: preview(name, root).expiresAt })
  }
}

/**
 * Stores all of a granted root. Its blocks count against the quota of the name while they arrive, and the fetch ends
 * when that is used up. Throws Fault publish/refused at once if it is already; rejects as `holdUploaded`.
 */
function createFetch({ replication, steadyNow }: UploadsOptions, quota: UploadQuota) {
  const under = new Map<string, Set<string>>()
  const hold = (name: string, root: string): Promise<void> =>
    replication.holdUploaded(parseCid(root), steadyNow(), ({ addedBytes }) =>
      quota.admitFetched(name, root, addedBytes, steadyNow()),
    )
  return ({ name, root }: Grant): Promise<void> => {
    quota.admit(name, root, 0, steadyNow())
    const roots = under.get(name) ?? new Set()
    const isFirst = !roots.has(root)
    if (isFirst && roots.size >= fetchesMax) {
      throw new Fault('publish/refused', `${roots.size} versions of ${name} are being fetched here`, {
        hint: 'Try again when they are here.',
      })
    }
    under.set(name, roots.add(root))
    return hold(name, root).finally(() => {
      if (isFirst) roots.delete(root)
      if (roots.size === 0) under.delete(name)
    })
  }
}
