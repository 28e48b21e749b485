// Checks the signed records about services that machines and other edges send, applies them, and passes on what is new.
// Each is a registration or its withdrawal, by a key that the owner of the site admitted.

import { boundedCache } from '../../../base/cache-bound.ts'
import { Fault, unknownNameMeaning, unlessFault } from '../../../base/fault.ts'
import { hasGoodSignature, type SignedRecord } from '../../../overlay/records/record.ts'
import { createVerify } from '../../../overlay/signature.ts'
import type { ServiceTable } from './instance-table.ts'
import {
  isPrivate,
  type RegisteredInstance,
  registrationEntry,
  registrationPlace,
} from './read-registration.ts'

export interface AcceptanceOptions {
  readonly table: ServiceTable<RegisteredInstance>
  /** Returns undefined for an unregistered name. */
  readonly ownerOf: (site: string) => string | undefined
  readonly mayRegister: (account: string, site: string) => boolean
  /** Whether an account is or was one of those that act for the site. */
  readonly hasEverActed?: (account: string, site: string) => boolean
  /** Throws if the network cannot keep a service private. */
  readonly checkPrivate?: () => void
  /** Passes a record on to other edges. */
  readonly send: (record: SignedRecord) => void
  /** Returns the system time in ms. */
  readonly date: () => number
}

export interface Acceptance {
  /** Returns whether the record is new. Faults: service/refused, input/invalid, name/invalid, store/full. */
  accept(record: SignedRecord, isForwarded: boolean): boolean
  /** Applies a record of the P-Grid, which other edges can read too. Returns whether it is new. */
  restore(record: SignedRecord): boolean
  /** Retries the records that arrived before their name was registered. Call it when names change. */
  namesChanged(): void
}

/** Other edges may know a name a second before this one. */
const unownedMax = 1000
/** A lease lasts at most two days, and the sender's clock may be five minutes ahead. */
const expiryMsMax = 2 * 24 * 3_600_000 + 300_000

export function createAcceptance(options: AcceptanceOptions): Acceptance {
  const { table, ownerOf, mayRegister, send, date } = options
  const verify = createVerify()
  const unowned = boundedCache<string, SignedRecord>(unownedMax)
  const requireOwner = (entry: RegisteredInstance, isForwarded: boolean): void => {
    if (mayRegister(entry.signer, entry.site)) return
    const owner = ownerOf(entry.site)
    if (owner !== undefined) {
      const what = options.hasEverActed?.(entry.signer, entry.site)
        ? `${entry.signer} may not register services of ${entry.site}, or has lost that right`
        : `${entry.site} belongs to ${owner}, not to ${entry.signer}`
      throw new Fault('service/refused', what, {
        hint: 'In a team, use a member who may publish the site, or a key with the scope "services".',
      })
    }
    // Machines retry, but other edges do not, so a forwarded record waits for its name.
    if (isForwarded) unowned.set(entry.key, entry.record)
    throw new Fault('name/invalid', `the name ${entry.site} is not registered`, {
      meaning: unknownNameMeaning,
      hint: 'If it was registered just now, the edge sees it with the next block: try again.',
    })
  }
  const acceptRegistration = (record: SignedRecord, isForwarded: boolean): boolean => {
    const entry = registrationEntry(record)
    if (entry === undefined)
      throw new Fault('service/refused', 'the registration is malformed, or its key is not admitted')
    if ('signer' in entry) requireOwner(entry, isForwarded)
    const applied = table.apply(entry)
    if (applied === 'full') throw new Fault('store/full', 'this edge has reached its limit of services')
    return applied === 'new'
  }
  const apply = (record: SignedRecord, isForwarded: boolean): boolean => {
    if (record.expiresAt <= date() || record.expiresAt > date() + expiryMsMax)
      throw new Fault('service/refused', 'the registration has expired, or is for more than two days', {
        hint: 'Check the clock of this machine.',
      })
    const place = registrationPlace(record)
    if (place !== undefined && table.knows(place)) return false
    if (!hasGoodSignature(record, verify))
      throw new Fault('service/refused', 'the registration has no valid signature')
    return acceptRegistration(record, isForwarded)
  }
  return {
    accept(record, isForwarded) {
      // Anybody can call a record forwarded. Restored ones stay until they expire, or their domain would open.
      if (isPrivate(record)) options.checkPrivate?.()
      const isNew = apply(record, isForwarded)
      if (isNew) send(record)
      return isNew
    },
    restore(record) {
      // One invalid record does not concern the others.
      return unlessFault(() => apply(record, true)) ?? false
    },
    namesChanged() {
      for (const [key, record] of [...unowned].reverse()) {
        const entry = registrationEntry(record)
        if (entry === undefined || ownerOf(entry.site) === undefined) continue
        unowned.delete(key)
        if ('signer' in entry && mayRegister(entry.signer, entry.site)) table.apply(entry)
      }
    },
  }
}
