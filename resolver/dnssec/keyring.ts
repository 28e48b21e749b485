// The key ring of a zone: a small JSON file beside the keys that holds the state of each key.
//
// It also holds the last signed serial and the time of the last use. That time is compared with the clock: a clock
// that went back or jumped ahead would end a waiting period early, or produce signatures that validators reject.
// The timing fields in BIND's key files are not used, because they cannot hold the states of a rollover.

import * as v from 'valibot'
import { Fault, isFault } from '../../base/fault.ts'
import { parseJson } from '../../base/schema.ts'
import { foldCase, type Name, nameText, parseName } from '../wire/name.ts'
import { type Algorithm, isSupported } from './algorithms.ts'
import { type KeyState, methods, roles, states, type Timing } from './rollover.ts'

export interface Keyring {
  readonly zone: Name
  /** Algorithm of the keys that do not name their own. */
  readonly algorithm: Algorithm
  readonly keys: readonly KeyState[]
  readonly timing: Timing
  /** Serial of the last signed version. */
  readonly serial?: number
  /** Last use, in seconds since the epoch. */
  readonly usedAtS: number
}

const version = 1
const keysMax = 100
const below = (limit: number) => v.pipe(v.number(), v.integer(), v.minValue(0), v.ltValue(limit))
const seconds = below(2 ** 40)
const algorithm = v.custom<Algorithm>(isSupported)

const keyState = v.object({
  tag: below(2 ** 16),
  role: v.picklist(roles),
  method: v.picklist(methods),
  state: v.picklist(states),
  sinceS: seconds,
  dsSeenAtS: v.exactOptional(seconds),
  algorithm: v.exactOptional(algorithm),
})

const content = v.object({
  version: v.literal(version),
  zone: v.string(),
  algorithm,
  keys: v.pipe(v.array(keyState), v.maxLength(keysMax)),
  timing: v.object(
    v.entriesFromList(['dnskeyTtlS', 'zoneTtlMaxS', 'dsTtlS', 'propagationS', 'parentPropagationS'], seconds),
  ),
  serial: v.exactOptional(below(2 ** 32)),
  usedAtS: seconds,
})

export function keyringText(ring: Keyring): string {
  return `${JSON.stringify({ version, ...ring, zone: nameText(ring.zone) }, null, 2)}\n`
}

/** Throws Fault `state/broken`. */
export function parseKeyring(text: string, file: string): Keyring {
  try {
    const { version: _, zone, ...ring } = parseJson(content, text, 'state/broken', file)
    return { zone: foldCase(parseName(zone)), ...ring }
  } catch (cause) {
    if (!isFault(cause)) throw cause
    const hint = 'Restore the file from a backup. A rollover cannot continue without it.'
    throw new Fault('state/broken', cause.message, { hint, cause })
  }
}

export function algorithmOf(ring: Keyring, state: KeyState): Algorithm {
  return state.algorithm ?? ring.algorithm
}

/** Largest accepted clock correction. */
export const clockErrorMaxS = 300
/** After a year all signatures of a zone file have expired, so a wrong clock is the more likely cause. */
const aheadMaxS = 366 * 86_400

/** Throws Fault `config/invalid` if the ring belongs to another zone. */
export function requireZone(ring: Keyring, zone: Name): void {
  if (ring.zone === zone) return
  throw new Fault('config/invalid', `the keys belong to ${nameText(ring.zone)}, not to ${nameText(zone)}`, {
    hint: 'Use --keys to select the folder with the keys of this zone.',
  })
}

/** Describes a leap of the clock since the last use. Returns undefined if the time is plausible. */
export function clockLeapOf(ring: Keyring, nowS: number): string | undefined {
  const leapS = nowS - ring.usedAtS
  if (leapS >= -clockErrorMaxS && leapS <= aheadMaxS) return undefined
  const [now, used] = [nowS, ring.usedAtS].map(at => new Date(at * 1000).toISOString())
  return `the clock shows ${now}, but the keys were last used at ${used}`
}
