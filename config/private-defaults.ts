// The defaults of a private network, where one team has the whole machine (docs/design/stores.md).
//
// They are computed at each start and never written to a file, so they follow a machine that is resized.

import { type SettingName, type Settings, settingDefinitions } from './all-settings.ts'
import { gib, mib } from './setting-definition.ts'

export interface MachineSize {
  /** Physical memory, or the limit of the control group if that is lower. */
  readonly memoryBytes: number
  /** The heap limit of Node.js, which stops growing with the memory at about 4 GiB. */
  readonly heapBytes?: number
  /** Size of the data folder's file system. Its free space would shrink the limits as the edge fills it. */
  readonly diskBytes: number
}

export type NumberName = { [K in SettingName]: Settings[K] extends number ? K : never }[SettingName]

interface Rule {
  /** The rule in words, for the reference of settings. */
  readonly text: string
  readonly of: (machine: MachineSize) => number
  /** Whether the result may be below the general default. */
  readonly shrinks?: true
}

/** The rules for the settings of an absent feature are ignored. */
export const privateRules: { readonly [K in NumberName]?: Rule } & Readonly<
  Record<`${'functions' | 'redis'}.${string}`, Rule>
> = {
  'store.bytesMax': {
    text: '60 % of the disk, up to 256 times the memory',
    // The index of blocks is in memory.
    of: ({ diskBytes, memoryBytes }) => Math.min(0.6 * diskBytes, 256 * memoryBytes),
    shrinks: true,
  },
  'store.memoryBytesMax': {
    text: '1/32 of the memory, up to 1 GiB',
    of: ({ memoryBytes }) => Math.min(memoryBytes / 32, gib),
    shrinks: true,
  },
  'functions.diskBytesMax': {
    text: 'a quarter of the disk',
    of: ({ diskBytes }) => diskBytes / 4,
    shrinks: true,
  },
  'functions.storeBytesMax': {
    text: '1/16 of the memory, up to 512 MiB',
    of: ({ memoryBytes }) => Math.min(memoryBytes / 16, gib / 2),
    shrinks: true,
  },
  'functions.processesMax': {
    text: 'one for each 8 MiB of memory',
    // Free memory runs out first (services/process-memory.ts).
    of: ({ memoryBytes }) => memoryBytes / (8 * mib),
  },
  'functions.memoryBytesMax': {
    text: '1/16 of the memory, up to 1 GiB',
    of: ({ memoryBytes }) => Math.min(memoryBytes / 16, gib),
  },
  'functions.requestsMax': {
    text: 'one for each 16 MiB of memory, up to 1024',
    of: ({ memoryBytes }) => Math.min(memoryBytes / (16 * mib), 1024),
  },
  'functions.processorMs': { text: '500 ms', of: () => 500 },
  'functions.objectBytesMax': {
    text: 'a quarter of the disk, up to 16 GiB',
    of: ({ diskBytes }) => diskBytes / 4,
  },
  'cache.bytesMax': { text: '1/32 of the memory', of: ({ memoryBytes }) => memoryBytes / 32, shrinks: true },
  'zones.totalBytesMax': {
    text: '1/64 of the memory, up to 1/16 of the heap limit',
    of: ({ memoryBytes, heapBytes = memoryBytes }) => Math.min(memoryBytes / 64, heapBytes / 16),
    shrinks: true,
  },
  // Let's Encrypt allows an account 300 orders in three hours.
  'certificates.ordersPerHour': { text: '100', of: () => 100 },
  'redis.processesMax': {
    text: 'one for each 16 MiB of memory',
    of: ({ memoryBytes }) => memoryBytes / (16 * mib),
  },
}

export function privateDefaults(machine: MachineSize): Partial<Settings> {
  const known = Object.entries(privateRules).filter(([name]) => name in settingDefinitions)
  const entries = known.map(([name, rule]) => {
    const { default: general, min, max, unit } = settingDefinitions[name as NumberName]
    const step = unit === 'bytes' ? mib : 1
    const least = rule.shrinks ? min : general
    return [name, Math.min(max, Math.max(least, Math.floor(rule.of(machine) / step) * step))]
  })
  return Object.fromEntries(entries)
}
