// Compares the query of a request with the parameters that a rule names.
//
// Applications differ in how they read a query: in letter case, in the separator ";", and in which of two equal names
// counts. So any such reading can make a rule refuse a request, and only all of them together can admit it.

export interface NamedValue {
  readonly name: string
  readonly value?: string | undefined
}

type Parameter = readonly [name: string, value: string]

export class Query {
  /** The decoded parameters, for each choice of separators. */
  readonly readings: readonly (readonly Parameter[])[]
  /** Each value that some application may read for a name. Both are folded. */
  readonly possible = new Map<string, string[]>()

  /** `text` has its "?", or is empty. */
  constructor(text: string) {
    const separators = text.includes(';') ? [/&/, /[&;]/] : [/&/]
    this.readings = separators.map(one => text.slice(1).split(one).filter(Boolean).map(parameterOf))
    for (const [name, value] of this.readings.flat()) {
      this.#add(name, value)
      // PHP and Rails read `do[login]=1` as a table named `do`, and DokuWiki takes its key for the value.
      const [, table, key] = /^([^[]+)\[([^\]]*)\]/.exec(name) ?? []
      if (table !== undefined) for (const one of [value, key!]) this.#add(table, one)
    }
  }

  #add(name: string, value: string): void {
    const key = foldedName(name)
    if (!this.possible.has(key)) this.possible.set(key, [])
    this.possible.get(key)!.push(folded(value))
  }
}

/** For conditions that refuse a request. */
export function mayHaveParameter({ name, value = '*' }: NamedValue): (query: Query) => boolean {
  const key = foldedName(name)
  const matches = valueTest(folded(value))
  return ({ possible }) => possible.get(key)?.some(matches) === true
}

/** For conditions that admit a request. */
export function surelyHasParameter({ name, value = '*' }: NamedValue): (query: Query) => boolean {
  const key = foldedName(name)
  const matches = valueTest(value)
  const mayMatch = valueTest(folded(value))
  const isIn = (reading: readonly Parameter[]): boolean => {
    const named = reading.filter(([one]) => one === name)
    return named.length > 0 && named.every(([, sent]) => matches(sent))
  }
  return ({ possible, readings }) => possible.get(key)?.every(mayMatch) === true && readings.every(isIn)
}

/** A `*` at either end of `pattern` matches any text. */
export function valueTest(pattern: string): (sent: string) => boolean {
  const [, before, text = '', after] = /^(\*?)(.*?)(\*?)$/s.exec(pattern)!
  if (before) return after ? sent => sent.includes(text) : sent => sent.endsWith(text)
  return after ? sent => sent.startsWith(text) : sent => sent === text
}

/** Keeps a "%" that begins no escape, as servers do. */
export const decodeQueryText = (text: string): string =>
  text
    .replaceAll('+', ' ')
    .replace(/(%[0-9a-f]{2})+/gi, run => Buffer.from(run.replaceAll('%', ''), 'hex').toString())

function parameterOf(text: string): Parameter {
  const at = text.includes('=') ? text.indexOf('=') : text.length
  return [decodeQueryText(text.slice(0, at)), decodeQueryText(text.slice(at + 1))]
}

const folded = (text: string): string => text.split('\0', 1)[0]!.trim().normalize('NFC').toLowerCase()

/** PHP replaces these characters in names. */
const foldedName = (name: string): string => folded(name).replace(/[ .[]/g, '_')
