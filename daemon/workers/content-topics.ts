// The messages about content between the main thread and workers. CIDs are in their canonical form.

import type { CacheMemory } from '../../base/io/threads/byte-cache.ts'
import { topic } from '../../base/io/threads/link.ts'
import type { PathRules } from '../../content/deny/deny-checks.ts'
import type { PackedList } from '../../content/deny/deny-list.ts'
import type { PathPosition } from '../../content/fetch/prefetch.ts'
import type { BlockFiles } from '../../content/io/block-files.ts'
import type { Found } from '../../content/store/local-blocks.ts'
import type { Coding } from '../../edge/sites/accept-encoding.ts'
import type { SourceFile } from '../../edge/sites/compressed-variants.ts'
import type { CompressedFile } from '../../edge/sites/variant-store.ts'

type Compression = Omit<SourceFile, 'read'> & { readonly coding: Coding }

/** What has changed since the last message. */
export interface DenyUpdate {
  readonly list?: PackedList
  readonly pathRules: readonly (readonly [label: string, rules: PathRules | undefined])[]
  /** All denied roots. */
  readonly roots?: ReadonlySet<string>
}

export const contentTopics = {
  open: topic<void, { files: BlockFiles; blocks: CacheMemory; variants: CacheMemory }>('content.open'),
  /** Requests a block that is missing, damaged or denied. */
  fetch: topic<{ cid: string; root: string; position: PathPosition | undefined }, Found>('content.fetch'),
  /** `Content.block`. */
  block: topic<{ cid: string; site: string | undefined; client: string | undefined }, Uint8Array | undefined>(
    'content.block',
  ),
  /** Blocks that were read from the disk, and sites that visitors have requested. */
  used: topic<{ blocks: readonly string[]; roots: readonly string[] }>('content.used'),
  schedule: topic<Compression>('variants.schedule'),
  compressNow: topic<
    Compression & { client: string; waitMs: number | undefined },
    CompressedFile | undefined
  >('variants.now'),
  denyUpdate: topic<DenyUpdate>('deny.update'),
  /** Another list has been applied to all sites. */
  denyListChanged: topic<void>('deny.changed'),
  partialRoot: topic<string>('deny.partial'),
}
