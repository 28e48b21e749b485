// Settings of the DNS zones that owners of names publish.

import { mib, type SettingDefinition } from './setting-definition.ts'

export const zoneSettings = {
  'zones.bytesMax': {
    default: 32 * mib,
    unit: 'bytes',
    min: 64 * 1024,
    max: 64 * mib,
    description: 'Maximum size of one published zone, and of the changes of one domain.',
    advice: 'The default holds about 200,000 short records. `inxt domain zone publish` sends at most 4 MiB.',
  },
  'zones.totalBytesMax': {
    default: 64 * mib,
    unit: 'bytes',
    min: 64 * 1024,
    max: 4096 * mib,
    description: 'Maximum size of the changes of all domains, and of all published zones.',
    advice: 'In memory, records take up to eight times this size.',
  },
  'zones.countMax': {
    default: 10_000,
    unit: 'count',
    min: 0,
    max: 1_000_000,
    description: "Maximum number of owners' zones that the edge tracks.",
    advice: 'Each zone takes some memory, even if its content cannot be fetched.',
  },
} as const satisfies Record<string, SettingDefinition>
