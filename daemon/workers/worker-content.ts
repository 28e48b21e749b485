// The content of a worker. It reads memory and disk itself, and asks the main thread for the rest
// (share-content.ts).

import type { CID } from 'multiformats/cid'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Link } from '../../base/io/threads/link.ts'
import { TransientMap } from '../../base/transient-map.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { DenyChecks } from '../../content/deny/deny-checks.ts'
import { guardFiles } from '../../content/deny/guard-blocks.ts'
import { readBlockFiles } from '../../content/io/block-files.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import { type Found, LocalBlocks } from '../../content/store/local-blocks.ts'
import type { Content, Sites } from '../../edge/dependencies.ts'
import { type Variants, waitingMax } from '../../edge/sites/compressed-variants.ts'
import { VariantStore } from '../../edge/sites/variant-store.ts'
import { filesOver } from '../../services/content/served-content.ts'
import { contentTopics as topics } from './content-topics.ts'
import type { WorkerContext } from './worker-context.ts'
import { WorkerDenyList } from './worker-deny-list.ts'

export interface WorkerContent extends Required<Pick<Sites, 'refusesPath'>> {
  readonly content: Content
  readonly variants: Variants
  readonly refusesHost: DenyChecks['refusesHost']
  readonly denied: DenyChecks['has']
  readonly onDenyListChange: (action: () => void) => void
}

/** Number of blocks or sites at which a report is sent early. */
const reportedMax = 4096
/** The main thread's queue may have been full, so a compression is requested again after this time. */
const rescheduleMs = 1000

export async function openWorkerContent({
  link,
  meter,
  onReport,
}: Pick<WorkerContext, 'link' | 'meter' | 'onReport'>): Promise<WorkerContent> {
  const denied = new WorkerDenyList(link)
  const shared = await link.call(topics.open, undefined)
  const blocks = new Set<string>()
  const roots = new Set<string>()
  const report = (): void => {
    if (blocks.size + roots.size === 0) return
    link.send(topics.used, { blocks: [...blocks], roots: [...roots] })
    blocks.clear()
    roots.clear()
  }
  const addTo = (used: Set<string>, key: string): void => {
    if (used.add(key).size >= reportedMax) report()
  }
  onReport(report)
  const local = new LocalBlocks(
    readBlockFiles(shared.files, key => addTo(blocks, key)),
    shared.blocks,
    meter,
  )
  const files = filesOver({
    blocks: { get: createGet(link, local, denied), inMemory: local.inMemory, ...guardFiles(local, denied) },
    replication: { siteRequested: root => addTo(roots, root) },
    denied,
  })
  return {
    content: {
      ...files,
      block: (cid, site, asker) =>
        link.call(topics.block, { cid, site, client: asker?.client }, { signal: asker?.signal }),
    },
    variants: workerVariants(link, new VariantStore(shared.variants)),
    refusesPath: (label, root, segments) => denied.refusesRequest(label, root, segments),
    refusesHost: (label, host, segments) => denied.refusesHost(label, host, segments),
    denied: (cid, path) => denied.has(cid, path),
    onDenyListChange: action => denied.onChange(action),
  }
}

function createGet(link: Link, local: LocalBlocks, denied: DenyChecks): Blocks['get'] {
  // A read from the disk cannot be aborted, so it is shared without the cost of a signal.
  const reads = new TransientMap<string, Promise<Found | undefined>>()
  const read = (cid: CID, key: string): Promise<Found | undefined> => {
    const reading = local.find(cid).finally(() => reads.delete(key))
    reads.set(key, reading)
    return reading
  }
  const fetches = createSingleFlight<Found>()
  return async (cid, { root = cid, position, signal, onSource } = {}) => {
    const key = formatCid(cid)
    const site = formatCid(root)
    const fetch = (signal?: AbortSignal) =>
      link.call(topics.fetch, { cid: key, root: site, position }, { signal })
    // The main thread refuses a denied block, and deletes it.
    const { bytes, source } =
      denied.hasRoot(site) || denied.hasBlock(cid)
        ? await fetch(signal)
        : ((await (reads.get(key) ?? read(cid, key))) ??
          (await fetches.join(`${key} ${site}`, fetch, signal)))
    onSource?.(source)
    return bytes
  }
}

function workerVariants(link: Link, store: VariantStore): Variants {
  const scheduled = new Set<string>()
  let forgetAt = 0
  return {
    get: (cid, coding) => store.get(cid, coding),
    schedule({ root, cid, sizeBytes }, coding) {
      if (realClock.now() >= forgetAt) {
        scheduled.clear()
        forgetAt = realClock.now() + rescheduleMs
      }
      const key = `${cid} ${coding}`
      if (scheduled.size >= waitingMax || scheduled.has(key)) return
      scheduled.add(key)
      link.send(topics.schedule, { root, cid, sizeBytes, coding })
    },
    compressNow: async ({ root, cid, sizeBytes }, coding, client, waitMs) =>
      store.read(cid, coding) ??
      link.call(topics.compressNow, { root, cid, sizeBytes, coding, client, waitMs }),
  }
}
