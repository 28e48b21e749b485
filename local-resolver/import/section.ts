// One mapping in the settings of another program. A value of the wrong type is reported and counts as missing, and so
// are the keys that nobody has read. Their values are never shown, because they may be secrets.

import { isObject } from '../../base/is-object.ts'
import type { Omission } from './omissions.ts'

const switches: Readonly<Record<string, boolean>> = {
  ...{ true: true, yes: true, on: true, 1: true },
  ...{ false: false, no: false, off: false, 0: false },
}

export class Section {
  readonly #values: Record<string, unknown>
  readonly #prefix: string
  readonly #omissions: Omission[]
  readonly #read = new Set<string>()
  readonly #children = new Map<string, Section>()

  /** `prefix` comes before a key in its place, such as `dns.`. */
  constructor(value: unknown, prefix: string, omissions: Omission[]) {
    this.#values = isObject(value) ? value : {}
    this.#prefix = prefix
    this.#omissions = omissions
  }

  placeOf(key: string): string {
    return `${this.#prefix}${key.slice(0, 100)}`
  }

  keys(): string[] {
    return Object.keys(this.#values)
  }

  /** Returns undefined for null. */
  value(key: string): unknown {
    this.#read.add(key)
    return Object.hasOwn(this.#values, key) ? (this.#values[key] ?? undefined) : undefined
  }

  /** Returns whether the value is neither empty, false nor zero. */
  isSet(key: string): boolean {
    const value = this.value(key)
    return typeof value === 'object' ? Object.keys(value!).length > 0 : !!value && value !== 'false'
  }

  text(key: string): string {
    return this.#textOf(this.value(key), key)
  }

  number(key: string): number | undefined {
    const text = this.text(key)
    if (/^-?\d+$/.test(text)) return Number(text)
    if (text !== '') this.unreadable(key)
    return undefined
  }

  flag(key: string, ifMissing = false): boolean {
    const text = this.text(key).toLowerCase()
    if (Object.hasOwn(switches, text)) return switches[text]!
    if (text !== '') this.unreadable(key)
    return ifMissing
  }

  /** Leaves out empty entries. A single value counts as a list of one. */
  texts(key: string): string[] {
    return [this.value(key)]
      .flat()
      .flatMap((value, i) => this.#textOf(value, `${key}[${i}]`).split('\n'))
      .flatMap(line => line.trim() || [])
  }

  section(key: string): Section {
    return this.#child(key, this.value(key))
  }

  sections(key: string): Section[] {
    const values: unknown[] = [this.value(key) ?? []].flat()
    return values.map((value, i) => this.#child(`${key}[${i}]`, value)).filter(one => one.keys().length > 0)
  }

  /** Accepts keys that have no effect on answers. `keys` are separated by spaces. */
  ignore(keys: string): void {
    for (const key of keys.trim().split(/\s+/)) this.#read.add(key)
  }

  unreadable(key: string): void {
    const what = 'The value cannot be read.'
    this.#omissions.push({ place: this.placeOf(key), what, hint: 'Correct it, and import the file again.' })
  }

  reportUnknownKeys(): void {
    for (const key of this.keys()) {
      if (this.#read.has(key) || !this.isSet(key)) continue
      const hint = 'Look it up in the manual of the other program, and check whether you need it.'
      this.#omissions.push({ place: this.placeOf(key), what: 'The import does not know this setting.', hint })
    }
    for (const child of this.#children.values()) child.reportUnknownKeys()
  }

  #child(key: string, value: unknown): Section {
    let child = this.#children.get(key)
    if (child === undefined) {
      if (value !== undefined && value !== null && !isObject(value)) this.unreadable(key)
      this.#children.set(key, (child = new Section(value, `${this.placeOf(key)}.`, this.#omissions)))
    }
    return child
  }

  #textOf(value: unknown, key: string): string {
    if (value === undefined || value === null) return ''
    if (typeof value !== 'object') return String(value).trim().normalize()
    this.unreadable(key)
    return ''
  }
}
