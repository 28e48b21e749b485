// The key ring of a zone: a small JSON file beside the keys that holds the state of each key.
//
// It also holds the last signed serial and the time of the last use. That time is compared with the clock: a clock
// that went back or jumped ahead would end a waiting period early, or produce signatures that validators reject.
// The timing fields in BIND's key files are not used, because they cannot hold the states of a rollover.

import { Fault } from '../../base/fault.ts'
import { foldCase, type Name, nameText, parseName } from '../wire/name.ts'
import { type Algorithm, isSupported } from './algorithms.ts'
import type { KeyState, Method, Role, State, Timing } from './rollover.ts'

export interface Keyring {
  readonly zone: Name
  /** Algorithm of the keys that do not name their own. */
  readonly algorithm: Algorithm
  readonly keys: readonly KeyState[]
  readonly timing: Timing
  /** The last signed version has this serial. */
  readonly serial?: number
  /** The time of the last use is in seconds since the epoch. */
  readonly usedAtS: number
}

const roles: readonly Role[] = ['csk', 'ksk', 'zsk']
const methods: readonly Method[] = ['pre-publish', 'double-signature', 'double-ds', 'algorithm']
const states: readonly State[] = [
  'generated',
  'signing',
  'announced',
  'published',
  'ready',
  'active',
  'retired',
  'removed',
]
const timings = ['dnskeyTtlS', 'zoneTtlMaxS', 'dsTtlS', 'propagationS', 'parentPropagationS'] as const
const keysMax = 100
const secondsMax = 2 ** 40
const version = 1

export function keyringText(ring: Keyring): string {
  return `${JSON.stringify({ version, ...ring, zone: nameText(ring.zone) }, null, 2)}\n`
}

/** Throws Fault `state/broken`. */
export function parseKeyring(text: string, file: string): Keyring {
  const broken = (what: string): Fault =>
    new Fault('state/broken', `${file}: ${what}`, {
      hint: 'Restore the file from a backup. A rollover cannot continue without it.',
    })
  let value: Record<string, unknown>
  try {
    value = record(JSON.parse(text))
  } catch {
    throw broken('is not valid JSON')
  }
  const { zone, algorithm, keys, timing, serial, usedAtS } = value
  if (value['version'] !== version) throw broken(`version ${value['version']} is not supported`)
  if (typeof zone !== 'string' || !isSeconds(usedAtS)) throw broken('has no zone name or no time of last use')
  if (!isSupported(algorithm)) throw broken('algorithm')
  if (serial !== undefined && !(isSeconds(serial) && serial < 2 ** 32)) throw broken('serial')
  if (!Array.isArray(keys) || keys.length > keysMax || !keys.every(isKeyState)) throw broken('keys')
  const times = record(timing)
  if (!timings.every(name => isSeconds(times[name]))) throw broken('timing')
  return {
    zone: foldCase(parseName(zone)),
    algorithm,
    keys,
    timing: times as unknown as Timing,
    ...(serial !== undefined && { serial }),
    usedAtS,
  }
}

function record(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
}

function isSeconds(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) < secondsMax
}

function isKeyState(value: unknown): value is KeyState {
  const { tag, role, method, state, sinceS, dsSeenAtS, algorithm } = record(value)
  return (
    isSeconds(tag) &&
    tag <= 0xffff &&
    roles.includes(role as Role) &&
    methods.includes(method as Method) &&
    states.includes(state as State) &&
    isSeconds(sinceS) &&
    (dsSeenAtS === undefined || isSeconds(dsSeenAtS)) &&
    (algorithm === undefined || isSupported(algorithm))
  )
}

export function algorithmOf(ring: Keyring, state: KeyState): Algorithm {
  return state.algorithm ?? ring.algorithm
}

/** Clock corrections up to this size are accepted. */
const backMaxS = 300
/** After a year all signatures have expired, so a wrong clock is the more likely cause. */
const aheadMaxS = 366 * 86_400

/** Throws Fault `config/invalid` if the clock is implausible or the ring belongs to another zone. */
export function requireUsable(ring: Keyring, zone: Name, nowS: number): void {
  if (ring.zone !== zone) {
    throw new Fault('config/invalid', `the keys belong to ${nameText(ring.zone)}, not to ${nameText(zone)}`, {
      hint: 'Use --keys to name the folder with the keys of this zone.',
    })
  }
  const leapS = nowS - ring.usedAtS
  if (leapS >= -backMaxS && leapS <= aheadMaxS) return
  const [now, used] = [nowS, ring.usedAtS].map(at => new Date(at * 1000).toISOString())
  throw new Fault('config/invalid', `the clock shows ${now}, but the keys were last used at ${used}`, {
    hint: 'Correct the clock. If it is right, add --trust-clock.',
  })
}
