// The form of a setting's definition, and the patterns that several settings share.

interface Documentation {
  readonly description: string
  /** When to change the setting, or the reason for its default. */
  readonly advice: string
}

export interface NumberSetting extends Documentation {
  readonly default: number
  readonly unit: 'ms' | 's' | 'bytes' | 'count' | 'port' | 'blocks' | 'INXT'
  readonly min: number
  readonly max: number
}

export interface TextSetting extends Documentation {
  readonly default: string
  readonly unit: 'address' | 'url' | 'path' | 'label' | 'level' | 'endpoint' | 'list' | 'switch'
  /** Must match the whole value. */
  readonly pattern: RegExp
  /** Description of the pattern, which follows "must be" in error messages. */
  readonly expected: string
  /** True if the value may contain a key, so that error messages never quote it. */
  readonly isSecret?: boolean
}

export type SettingDefinition = NumberSetting | TextSetting

export const address = {
  unit: 'address',
  pattern: /^(\d{1,3}\.){3}\d{1,3}$/,
  expected: 'an IPv4 address',
} as const
export const address6 = {
  unit: 'address',
  pattern: /^$|^(?!.*::.*::)([\da-f]{0,4}:){2,7}[\da-f]{0,4}$/,
  expected: 'an IPv6 address in lower case, or empty',
} as const
export const port = { unit: 'port', min: 0, max: 65_535 } as const
export const path = {
  default: '',
  unit: 'path',
  pattern: /^[^\0]{0,4096}$/,
  expected: 'a path, or empty',
} as const
/** The URLs of providers often contain a key. */
export const endpoints = {
  default: '',
  unit: 'url',
  pattern: /^(https?:\/\/[^\s,]+(,https?:\/\/[^\s,]+)*)?$/,
  isSecret: true,
} as const
export const beaconNodes = {
  ...endpoints,
  expected: 'http or https URLs of beacon nodes, separated by commas, or empty',
} as const
export const beaconBlock = {
  default: '',
  unit: 'label',
  pattern: /^(0x[0-9a-f]{64})?$/,
  expected: 'the root of a beacon block, 0x and 64 lower-case hexadecimal digits, or empty',
} as const
export const onOff = { default: 'on', unit: 'switch', pattern: /^(on|off)$/, expected: 'on or off' } as const
export const kib = 1024
export const mib = 1024 * kib
export const gib = 1024 * mib
