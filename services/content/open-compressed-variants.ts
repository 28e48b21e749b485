// Creates the store of compressed variants, for an edge and for `inxt serve`.

import { realClock } from '../../base/io/clock.ts'
import { allocateSharedCache, type CacheMemory } from '../../base/io/threads/byte-cache.ts'
import { createVariants, type Variants } from '../../edge/sites/compressed-variants.ts'
import { createCompressor } from '../../edge/sites/io/compression-threads.ts'
import { VariantStore } from '../../edge/sites/variant-store.ts'
import type { EdgeContext } from '../edge-context.ts'

/** Share of one processor for compression in the background. */
const share = 0.25

export interface SharedVariants extends Variants {
  /** For the `VariantStore` of other threads. */
  readonly memory: CacheMemory
}

export function variantsFrom({
  settings,
  meter,
  log,
}: Pick<EdgeContext, 'settings' | 'meter' | 'log'>): SharedVariants {
  const memory = allocateSharedCache({ bytesMax: settings['site.variantBytesMax'] })
  const variants = createVariants({
    compress: createCompressor(),
    store: new VariantStore(memory),
    clock: realClock,
    share,
    meter,
    onBug: error => log.error({ err: error }, 'compressing a file failed because of a bug'),
  })
  return { ...variants, memory }
}
