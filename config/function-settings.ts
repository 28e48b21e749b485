// Settings of the functions of sites: whether this edge runs them, and what they may use.

import { gib, mib, onOff, port, type SettingDefinition } from './setting-definition.ts'

/** Time for `waitUntil` work after the last response, as at Cloudflare. */
export const backgroundMs = 30_000

export const functionSettings = {
  'functions.run': {
    ...onOff,
    description:
      'Whether this edge runs the functions of sites, each in a sandbox. It needs Linux, workerd and bubblewrap.',
    advice: 'Turn it off to serve files only.',
  },
  'functions.sandbox': {
    default: 'required',
    unit: 'switch',
    pattern: /^(required|optional)$/,
    expected: 'required or optional',
    description:
      'With `optional`, functions run without a sandbox and without CPU limits where there is none.',
    advice: 'Use `optional` only if you trust every publisher, as a devnet on macOS or Windows does.',
  },
  'functions.answerMs': {
    default: 30_000,
    unit: 'ms',
    min: 100,
    max: 300_000,
    description: 'Timeout until a function begins its response.',
    advice: 'Keep it above origin.headMs if functions send requests to slow servers.',
  },
  'functions.storeBytesMax': {
    default: 64 * mib,
    unit: 'bytes',
    min: mib,
    max: 4096 * mib,
    description: 'Maximum size of the key-value store (`env.KV`) of one site.',
    advice: 'Each of the three replicas of the site stores a copy on disk.',
  },
  'functions.databaseBytesMax': {
    default: 500 * mib,
    unit: 'bytes',
    min: mib,
    max: 4096 * mib,
    description: 'Maximum size of one SQL database. Its restore points do not count.',
    advice: 'Databases also count toward `functions.diskBytesMax`.',
  },
  'functions.objectBytesMax': {
    default: gib,
    unit: 'bytes',
    min: mib,
    max: 16 * gib,
    description:
      'Maximum size of the objects in all buckets of one site. Each object counts at least 64 KiB.',
    advice: 'Use the same value on all edges. Objects are part of store.bytesMax.',
  },
  'functions.diskBytesMax': {
    default: gib,
    unit: 'bytes',
    min: 8 * mib,
    max: 1024 * gib,
    description:
      'Disk space for the values and databases of all sites. In an open network, one owner can use a quarter of it.',
    advice: 'The changes since the last snapshot can take twice as much again.',
  },
  'redis.engine': {
    default: 'auto',
    unit: 'label',
    pattern: /^(auto|off|\/[^\0]{1,4095})$/,
    expected: 'auto, off, or the path of a Valkey or Redis server',
    description:
      'The Valkey or Redis 7 that runs the commands of sites, each site in a sandbox; auto looks for one in PATH.',
    advice: 'Without one, stores have no transactions, scripts, lists or sets.',
  },
  'redis.port': {
    ...port,
    default: 0,
    description: 'Port at which Redis clients reach the key-value store of their site; 0 turns it off.',
    advice:
      'Clients without TLS send their password unencrypted: open the port only to networks that you trust.',
  },
} as const satisfies Record<string, SettingDefinition>
