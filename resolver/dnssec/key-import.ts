// Builds a key ring from key files alone, for a zone that was signed by BIND or another signer before.
//
// The parent has a DS for one of these keys, so a new key in their place would make the zone invalid for every
// validating resolver. The state of each key follows from the times that `dnssec-keygen` and `dnssec-settime` write.

import type { Name } from '../wire/name.ts'
import { isEntryPoint, isRevoked, type PublicKey } from './dnskey.ts'
import type { Keyring } from './keyring.ts'
import { defaultMethod, type KeyState, type Role, type State, timingOfUnknownZone } from './rollover.ts'

export interface KeyFiles {
  readonly key: PublicKey
  /** Content of the `.key` and `.private` file; both may have the times. */
  readonly text: string
}

type Times = Partial<Record<'Created' | 'Publish' | 'Activate' | 'Inactive' | 'Delete', number>>

/** Returns undefined if there is no key that is still in use. */
export function importKeys(zone: Name, files: readonly KeyFiles[], nowS: number): Keyring | undefined {
  const found = files
    .filter(({ key }) => !isRevoked(key))
    .map(({ key, text }) => ({ key, ...stateAt(timesIn(text), nowS) }))
    .filter(({ state }) => state !== 'removed')
  const [first] = found
  if (first === undefined) return undefined
  const isActive = found.some(({ state }) => state === 'active')
  const keys = found.map(({ key, state, sinceS }): KeyState => {
    const hasZoneKey = found.some(other => other.key.algorithm === key.algorithm && !isEntryPoint(other.key))
    const role: Role = !isEntryPoint(key) ? 'zsk' : hasZoneKey ? 'ksk' : 'csk'
    const { tag, algorithm } = key
    // Keys without times were made to be used at once.
    return { tag, role, method: defaultMethod(role), state: isActive ? state : 'active', sinceS, algorithm }
  })
  return { zone, algorithm: first.key.algorithm, keys, timing: timingOfUnknownZone, usedAtS: nowS }
}

function stateAt(times: Times, nowS: number): { state: State; sinceS: number } {
  const states = { Delete: 'removed', Inactive: 'retired', Activate: 'active', Publish: 'published' } as const
  for (const [name, state] of Object.entries(states)) {
    const atS = times[name as keyof typeof states]
    if (atS !== undefined && atS <= nowS) return { state, sinceS: atS }
  }
  return { state: 'generated', sinceS: times.Created ?? 0 }
}

/** Lines such as `Activate: 20261218220601`, in a `.key` file behind `; `. */
function timesIn(text: string): Times {
  const times: Record<string, number> = {}
  for (const [, name, year, month, day, hours, minutes, seconds] of text.matchAll(
    /^(?:; ?)?(Created|Publish|Activate|Inactive|Delete): (\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)\b/gm,
  )) {
    times[name!] = Date.UTC(+year!, +month! - 1, +day!, +hours!, +minutes!, +seconds!) / 1000
  }
  return times
}
