// Finds the zone that answers for a name: step 2 of RFC 1034 §4.3.2.

import { assert } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { type Name, nameBytesMax, parentOf, rootName } from '../wire/name.ts'
import type { Zone } from './zone.ts'

export class ZoneIndex {
  readonly #byApex: ReadonlyMap<Name, Zone>
  /** Most ancestors of a name have a length that no apex has, and need not be hashed. */
  readonly #hasLength = new Uint8Array(nameBytesMax + 1)

  constructor(zones: readonly Zone[]) {
    this.#byApex = new Map(zones.map(zone => [zone.apex, zone]))
    assert(this.#byApex.size === zones.length, 'every zone has an apex of its own')
    for (const { apex } of zones) this.#hasLength[apex.length] = 1
  }

  /** `name` must be in lower case. */
  find(name: Name, type: number): Zone | undefined {
    const zone = this.#closest(name)
    // A DS belongs to the parent zone (RFC 4035 §3.1.4.1), which answers if it is served here.
    if (type !== types.DS || zone?.apex !== name || name === rootName) return zone
    return this.#closest(parentOf(name)) ?? zone
  }

  #closest(name: Name): Zone | undefined {
    for (let at = 0; ; at += 1 + name.charCodeAt(at)) {
      const zone = this.#hasLength[name.length - at] ? this.#byApex.get(name.slice(at) as Name) : undefined
      if (zone !== undefined || at >= name.length) return zone
    }
  }
}
