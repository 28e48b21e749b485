// The names that devices took by SRP, each with the key that took it. They are kept in a file, so that a restart of the
// edge gives no name to another device, and forgets no record that a device may still withdraw.

import { isFault } from '../../base/fault.ts'
import { decodeRecord, encodeRecord, type SignedRecord } from '../../overlay/records/record.ts'

export interface SrpName {
  /** It consists of the domain and the name of a host or an instance. */
  readonly name: string
  /** The device's key is in hexadecimal digits. */
  readonly key: string
  /** The lease of the key ends at this time, in ms since the epoch. */
  readonly untilAt: number
  /** Only the name of an instance has a registration. */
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
    const names = [...this.#names.values()].map(({ record, ...name }) => ({
      ...name,
      ...(record && { record: Buffer.from(encodeRecord(record)).toString('base64url') }),
    }))
    return JSON.stringify({ version: 1, names })
  }
}

/** Returns undefined for an unknown format. */
export function parseSrpNames(json: unknown): readonly SrpName[] | undefined {
  const { version, names } = (json ?? {}) as { version?: unknown; names?: unknown }
  if (version !== 1 || !Array.isArray(names)) return undefined
  try {
    return names.map(({ name, key, untilAt, record }) => {
      const texts = { name: `${name}`, key: `${key}`, untilAt: Number(untilAt) }
      return record === undefined
        ? texts
        : { ...texts, record: decodeRecord(Buffer.from(record, 'base64url')) }
    })
  } catch (error) {
    if (isFault(error) || error instanceof TypeError) return undefined
    throw error
  }
}
