// Says which engine a store needs, for a machine whose own engine cannot load the store's snapshot.

import { canRead, embeddedFormat, sharedFormatMax, valkeyFormatMin } from './store-log.ts'

export interface MissingEngine {
  /** Completes a sentence about a store: "needs Valkey or Redis, and 192.0.2.1 has no working engine". */
  readonly cause: string
  readonly hint: string
}

/** `own` is the format of the engine at `machine`. Returns undefined if that engine can load `format`. */
export function missingEngine(format: number, own: number, machine: string): MissingEngine | undefined {
  if (canRead(own, format)) return undefined
  const [engine, packages] = engineFor(format)
  if (own === embeddedFormat)
    return {
      cause: `needs ${engine}, and ${machine} has no working engine`,
      hint:
        `On ${machine}, install bubblewrap and the package ${packages}. ` +
        'If they are installed, check the setting redis.engine and the line "stores" of `sudo inxt doctor`.',
    }
  return {
    cause: `needs ${engine}, and the engine of ${machine} cannot load it`,
    hint:
      `On ${machine}, install a newer version of the package ${packages}, and restart the edge. ` +
      'With several engines, redis.engine chooses one.',
  }
}

/** The names of engines and of Debian's packages that read each RDB version. */
function engineFor(format: number): [engine: string, packages: string] {
  if (format >= valkeyFormatMin) return [`Valkey with RDB version ${format}`, 'valkey-tools']
  if (format > sharedFormatMax) return [`Redis with RDB version ${format}`, 'redis-tools']
  const redis = format === sharedFormatMax ? 'Redis 7.2' : 'Redis 7'
  return [`Valkey or ${redis}`, 'redis-tools or valkey-tools']
}
