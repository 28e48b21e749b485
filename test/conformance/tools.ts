// What the lab of the conformance tests needs. A suite without it is skipped, which CI counts as a failure.

import { spawnSync } from 'node:child_process'
import { toolsMissing } from '../tools.ts'

const labTools = [
  'ip',
  'openssl',
  'dig',
  'delv',
  'kdig',
  'ldns-verify-zone',
  'dnssec-signzone',
  'named',
  'unbound',
  'nsd',
  'knotd',
  'pdns_server',
  'pdns_recursor',
  'kresd',
  'zonemaster-cli',
  'dnsviz',
] as const

/** Returns the reason why there can be no lab, or false. */
export function labMissing(): false | string {
  return namespaceMissing() || toolsMissing(...labTools)
}

/** Returns the reason why there can be no network namespace, or false. */
export function namespaceMissing(): false | string {
  if (process.getuid?.() !== 0) return 'needs root, for network namespaces'
  const missing = toolsMissing('ip')
  if (missing !== false) return missing
  const name = `inxt-try-${process.pid}`
  if (spawnSync('ip', ['netns', 'add', name]).status !== 0) return 'needs network namespaces (ip netns add)'
  spawnSync('ip', ['netns', 'del', name])
  return false
}
