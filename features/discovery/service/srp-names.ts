// The names that devices took by SRP, each with the key that took it. They are kept in a file, so that a restart of the
// edge gives no name to another device, and forgets no record that a device may still withdraw.

import * as v from 'valibot'
import { unlessFault } from '../../../base/fault.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { parseRecordText, recordText } from './record-text.ts'

export interface SrpName {
  /** The domain combined with a host or instance name. */
  readonly name: string
  /** The device's key in hex. */
  readonly key: string
  /** Expiry of the key's lease, as Unix time in ms. */
  readonly untilAt: number
  /** Set only for instance names. */
  readonly record?: SignedRecord | undefined
}

const namesMax = 5000

export class SrpNames {
  readonly #names: Map<string, SrpName>
  readonly #changed: () => void

  constructor(restored: readonly SrpName[] = [], changed: () => void = () => {}) {
    this.#names = new Map(restored.map(one => [one.name, one]))
    this.#changed = changed
  }

  /** Takes names for a key. Returns false if another key has one of them, or if there are too many names. */
  claim(names: readonly string[], key: string, untilAt: number, date: number): boolean {
    for (const [name, { untilAt: endsAt }] of this.#names) if (endsAt <= date) this.#names.delete(name)
    if (names.some(name => (this.#names.get(name)?.key ?? key) !== key)) return false
    const added = names.filter(name => !this.#names.has(name))
    if (this.#names.size + added.length > namesMax) return false
    for (const name of names) this.#names.set(name, { ...this.#names.get(name), name, key, untilAt })
    this.#changed()
    return true
  }

  recordOf(name: string): SignedRecord | undefined {
    return this.#names.get(name)?.record
  }

  /** Returns the names of the instances that a device has registered. */
  registeredBy(key: string, domain: string): string[] {
    const own = [...this.#names.values()].filter(one => one.key === key && one.record !== undefined)
    return own.map(({ name }) => name).filter(name => name.startsWith(`${domain} `))
  }

  setRecord(name: string, record: SignedRecord | undefined): void {
    const known = this.#names.get(name)
    if (known !== undefined) this.#names.set(name, { ...known, record })
    this.#changed()
  }

  /** Returns the text that `parseSrpNames` reads. */
  text(): string {
    const names = [...this.#names.values()].map(one => ({
      ...one,
      record: one.record && recordText(one.record),
    }))
    return JSON.stringify({ version: 1, names })
  }
}

const record = v.optional(v.pipe(v.string(), v.transform(parseRecordText)))
const namesFile = v.object({
  version: v.literal(1),
  names: v.array(v.object({ name: v.string(), key: v.string(), untilAt: v.number(), record })),
})

/** Returns undefined for an unknown format. */
export function parseSrpNames(json: unknown): readonly SrpName[] | undefined {
  const result = unlessFault(() => v.safeParse(namesFile, json))
  return result?.success ? result.output.names : undefined
}
