// The words of one entry of a zone file (RFC 1035 §5.1).
//
// A word keeps its quotes and escapes, because their meaning depends on the field: `\.` in a name is not a separator,
// and SVCB lists have escapes of their own.

import { Fault } from '../../base/fault.ts'
import { type Name, nameBytesMax, parseName } from './name.ts'

export interface Word {
  readonly raw: string
  /** Starts at 1, as `column` does. */
  readonly line: number
  readonly column: number
  /** Whether a comment follows without a space. */
  readonly isBeforeComment?: boolean
}

/** Creates the fault for an error in a zone file. The reader of the file adds the position. */
export function syntaxError(what: string): Fault {
  return new Fault('config/invalid', what)
}

export class Words {
  private readonly words: readonly Word[]
  private readonly parseName: (raw: string) => Name
  private at = 0

  /** `names` is the origin of relative names, or parses names. */
  constructor(words: readonly Word[], names: Name | ((raw: string) => Name)) {
    this.words = words
    this.parseName = typeof names === 'string' ? raw => absoluteName(raw, names) : names
  }

  get left(): number {
    return this.words.length - this.at
  }

  /** The last word that was taken, which errors refer to. */
  get last(): Word | undefined {
    return this.words[Math.max(0, this.at - 1)]
  }

  /** Returns the next word without taking it. */
  peek(): string | undefined {
    return this.words[this.at]?.raw
  }

  /** Takes a word. Throws Fault `config/invalid` if there is none. */
  next(what: string): string {
    const word = this.words[this.at]
    if (word === undefined) throw syntaxError(`${what} is missing`)
    this.at++
    return word.raw
  }

  /** Takes a domain name, relative to the origin unless it ends in a dot. Throws a Fault. */
  name(what: string): Name {
    return this.parseName(this.next(what))
  }

  /** Takes a decimal number of at most `max`. */
  number(what: string, max: number): number {
    const raw = this.next(what)
    const value = /^[0-9]{1,10}$/.test(raw) ? Number(raw) : Number.POSITIVE_INFINITY
    if (value > max) throw syntaxError(`${what} must be a number up to ${max}, not ${shown(raw)}`)
    return value
  }

  /** Takes a word and returns what `parse` makes of it, which is undefined for a word that is not `what`. */
  parsed<T>(what: string, parse: (raw: string) => T | undefined): T {
    const raw = this.next(what)
    const value = parse(raw)
    if (value === undefined) throw syntaxError(`not ${what}: ${shown(raw)}`)
    return value
  }

  /** Takes all remaining words. */
  rest(): readonly Word[] {
    const rest = this.words.slice(this.at)
    this.at = this.words.length
    return rest
  }

  /** Takes all remaining words and joins them: hexadecimal and base64 may contain spaces. */
  joined(what: string): string {
    let text = this.next(what)
    while (this.left > 0) text += this.next(what)
    return text
  }

  /** Throws Fault `config/invalid` if words remain. */
  end(): void {
    if (this.left > 0) throw syntaxError(`unexpected text after the data: ${shown(this.next(''))}`)
  }
}

/** Quotes `raw` for a message: as the file shows it, without control characters, at most 60 characters. */
export function shown(raw: string): string {
  const text = readable(raw).replace(
    /\p{Cc}/gu,
    control => `\\${String(control.charCodeAt(0)).padStart(3, '0')}`,
  )
  return `"${text.length > 60 ? `${text.slice(0, 60)}…` : text}"`
}

const utf8Decoder = new TextDecoder('utf-8', { fatal: true })

/** Decodes octets, one per character, as UTF-8, or as Latin-1 if they are not valid UTF-8. */
export function readable(raw: string): string {
  if (!/[\x80-\xff]/.test(raw)) return raw
  try {
    return utf8Decoder.decode(Buffer.from(raw, 'latin1'))
  } catch {
    return raw
  }
}

/** Parses a name, relative to `origin` unless it ends in an unescaped dot. Throws a Fault. */
export function absoluteName(raw: string, origin: Name): Name {
  if (raw === '@') return origin
  if (raw.startsWith('"')) throw syntaxError(`a name must not be in quotes: ${shown(raw)}`)
  const name = parseName(raw)
  if (raw.endsWith('.') && /(?:^|[^\\])(?:\\\\)*\.$/.test(raw)) return name
  if (name.length + origin.length > nameBytesMax)
    throw syntaxError(`a name of more than 255 octets: ${shown(raw)}`)
  return (name + origin) as Name
}

const escaped = /\\([0-9]{3}|[^0-9])|\\/gs

/** Decodes a character-string, quoted or not, with the escapes `\DDD` and `\x` of RFC 1035 §5.1. */
export function stringOctets(raw: string): Uint8Array {
  const quoted = raw.startsWith('"')
  if (quoted && (raw.length < 2 || !raw.endsWith('"')))
    throw syntaxError(`a quote is not closed: ${shown(raw)}`)
  const inner = quoted ? raw.slice(1, -1) : raw
  if (!inner.includes('\\')) return Uint8Array.from(Buffer.from(inner, 'latin1'))
  const text = inner.replace(escaped, (_, piece: string | undefined) => {
    const code = piece?.length === 3 ? Number(piece) : (piece?.charCodeAt(0) ?? 256)
    if (code > 255) throw syntaxError(`an escape is \\DDD up to \\255, or \\ and no digit: ${shown(raw)}`)
    return String.fromCharCode(code)
  })
  return Uint8Array.from(Buffer.from(text, 'latin1'))
}

/** Encodes a character-string, always quoted. */
export function quoted(octets: Uint8Array): string {
  let text = ''
  for (const octet of octets) {
    const character = String.fromCharCode(octet)
    if (octet < 0x20 || octet > 0x7e) text += `\\${String(octet).padStart(3, '0')}`
    else text += character === '"' || character === '\\' ? `\\${character}` : character
  }
  return `"${text}"`
}
