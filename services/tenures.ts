// Binds the data of a site to its name and its owner. Values, cached responses, logs, statistics and volumes are stored
// under the key of a tenure, so the next owner of a name starts with none of them.
//
// The key follows from the owner that the registry names now, and not from an event, so an edge that was off during a
// sale needs to catch up on nothing. Only two exceptions are recorded: data from before there were tenures, and data
// that its owner handed over. Keys are local to an edge; edges name the label and the owner to each other.
//
// In a private network, an heir uses the key of the owner before it (registry-contract/names/team.ts).

import { skewsMsMax } from '../base/signed-texts.ts'
import type { Succession } from '../registry-contract/names/team.ts'
import { offerMs } from './handover/api.ts'

export interface HandoverOffer {
  readonly from: string
  /** Null if the owner withdrew the offer. */
  readonly to: string | null
  /** When the owner signed the offer, as Unix time in ms. */
  readonly at: number
}

/** Stored only for names with an exception. */
export interface TenureRecord {
  readonly label: string
  /** Keys that cannot be derived from their owner's address. */
  readonly keys: Readonly<Record<string, string>>
  readonly offer?: HandoverOffer | undefined
}

export interface TenureOptions {
  /** Returns the owner of a name, also after its term, because the owner may still renew it. */
  readonly lastOwnerOf: (label: string) => string | undefined
  readonly successionOf?: ((label: string) => Succession | undefined) | undefined
  readonly date: () => number
  /** Undefined at the first start of a release that has tenures. */
  readonly restored: readonly TenureRecord[] | undefined
  /** Stores all records. A failure is logged there. */
  readonly save: (records: readonly TenureRecord[]) => Promise<void>
}

/** Tolerated clock skew between the owner and the edge. */
export const offerSkewMsMax = skewsMsMax['hand-over of data']

/** Strips the key's optional suffix, which begins with an underscore. Labels contain none. */
export const labelOfTenure = (key: string): string => key.split('_', 1)[0]!

export class Tenures {
  readonly #options: TenureOptions
  readonly #records: Map<string, TenureRecord>
  #isMigrating: boolean

  constructor(options: TenureOptions) {
    this.#options = options
    this.#records = new Map(options.restored?.map(record => [record.label, record]))
    this.#isMigrating = options.restored === undefined
  }

  /** Returns the key under which the present owner's data is stored. It is a valid name for a file. */
  keyOf(label: string): string {
    const owner = this.#dataOwner(label, this.ownerOf(label) ?? '')
    const record = this.#records.get(label)
    if (record === undefined) return usualKey(label, owner)
    return keyIn(this.#isDue(record) ? this.#handOver(record, owner) : record, owner)
  }

  isCurrent(key: string): boolean {
    return this.keyOf(labelOfTenure(key)) === key
  }

  /** Whether `account` owns the name, or its data went to the present owner by inheritance or hand-over. */
  mayUseDataOf(label: string, account: string): boolean {
    return this.#ownersOf(label).includes(account) || this.keyOf(label) === usualKey(label, account)
  }

  /** Returns the owner, also after the term. */
  ownerOf(label: string): string | undefined {
    return this.#options.lastOwnerOf(label)
  }

  /** Gives the data under bare labels to their present owners. No migration can, because only the chain knows them. */
  adopt(storedKeys: () => Iterable<string>): void {
    for (const label of this.#isMigrating ? storedKeys() : []) {
      const owner = labelOfTenure(label) === label ? this.ownerOf(label) : undefined
      if (owner !== undefined)
        this.#records.set(label, { label, keys: { [this.#dataOwner(label, owner)]: label } })
    }
  }

  /** Call it once all services have adopted their data. */
  async endMigration(): Promise<void> {
    if (!this.#isMigrating) return
    this.#isMigrating = false
    await this.#save().catch(() => {})
  }

  /** Carries out the offers for these names that are due, so that none expires because nobody used the site. */
  namesChanged(labels: Iterable<string> = this.#records.keys()): void {
    for (const label of labels) if (this.#records.get(label)?.offer !== undefined) this.keyOf(label)
  }

  /** Stores an offer, or carries it out if the name has been sold since. Returns false if a later one is stored. */
  async offer(label: string, offer: HandoverOffer): Promise<boolean> {
    this.keyOf(label) // an offer to this owner may be due
    const record = this.#records.get(label) ?? { label, keys: {} }
    const owner = this.ownerOf(label)
    if (offer.from !== owner && record.offer?.from === owner) return false
    const before = record.offer?.from === offer.from ? record.offer.at : 0
    // An offer that is further ahead was stored while the clocks were wrong.
    if (before > offer.at && before <= this.#options.date() + offerSkewMsMax) return false
    this.#records.set(label, { ...record, offer })
    this.keyOf(label)
    await this.#save()
    return true
  }

  #ownersOf(label: string): readonly (string | undefined)[] {
    return this.#options.successionOf?.(label)?.owners ?? [this.ownerOf(label)]
  }

  #dataOwner(label: string, account: string): string {
    return this.#options.successionOf?.(label)?.dataOwners.get(account) ?? account
  }

  /** The buyer may have an heir by now. An heir of the seller has the data already. */
  #isDue({ label, offer }: TenureRecord): boolean {
    const owners = this.#ownersOf(label)
    if (offer === undefined || owners.includes(offer.from)) return false
    return offer.to === owners[0] && this.#options.date() < offer.at + offerMs
  }

  /** The seller gets a new key, and so never reads the buyer's data, even if the name returns to the seller. */
  #handOver(record: TenureRecord, buyer: string): TenureRecord {
    const { label, keys } = record
    const { from, at } = record.offer!
    const seller = this.#dataOwner(label, from)
    const next = {
      label,
      keys: {
        ...keys,
        [buyer]: keyIn(record, seller),
        [seller]: `${usualKey(label, seller)}-${at.toString(36)}`,
      },
      offer: { from, to: null, at: at + 1 },
    }
    this.#records.set(label, next)
    // If this fails, the stored offer is carried out again after a restart.
    this.#save().catch(() => {})
    return next
  }

  #save(): Promise<void> {
    return this.#options.save([...this.#records.values()])
  }
}

const usualKey = (label: string, owner: string): string => `${label}_${owner.slice(2)}`

const keyIn = ({ label, keys }: TenureRecord, owner: string): string => keys[owner] ?? usualKey(label, owner)
