// Reads and writes megabytes of JSON in steps. JSON.parse and JSON.stringify do the work, on one piece at a time.

import { concatBytes, utf8 } from './bytes.ts'
import type { FaultCode } from './fault.ts'
import { jsonValue } from './json-value.ts'
import type { Work } from './work-in-steps.ts'

/** A piece takes about 0.2 ms. */
const usualPieceLength = 16 * 1024
/** Each level of long values scans a piece again. */
const depthMax = 8

/** Like `jsonValue`. Throws a Fault that names `subject`. */
export function* readJsonInSteps(
  text: string,
  code: FaultCode,
  subject: string,
  pieceLength = usualPieceLength,
): Work<unknown> {
  const parse = (piece: string): unknown => jsonValue(piece, code, subject)
  const long =
    text.length > pieceLength ? yield* new PieceReader(text, pieceLength, parse).whole() : undefined
  return long ?? parse(text)
}

/** Methods return undefined for text that they cannot split. JSON.parse then handles the whole text. */
class PieceReader {
  readonly #text: string
  readonly #pieceLength: number
  readonly #parse: (piece: string) => unknown
  #at = 0

  constructor(text: string, pieceLength: number, parse: (piece: string) => unknown) {
    this.#text = text
    this.#pieceLength = pieceLength
    this.#parse = parse
  }

  *whole(): Work<unknown> {
    const value = yield* this.#value(0)
    return this.#at === this.#text.length ? value : undefined
  }

  *#value(depth: number): Work<unknown> {
    const open = this.#text[this.#at++]
    if (open === '"') return yield* this.#string()
    if (depth === depthMax) return undefined
    if (open === '[') return yield* this.#members('[', ']', depth)
    const entries = open === '{' ? yield* this.#members('{', '}', depth) : undefined
    return entries && Object.fromEntries(entries as [string, unknown][])
  }

  *#string(): Work<string | undefined> {
    const pieces: string[] = []
    while (this.#at < this.#text.length) {
      const end = endOfString(this.#text, this.#at, this.#at + this.#pieceLength)
      pieces.push(this.#parse(`"${this.#text.slice(this.#at, end)}"`) as string)
      this.#at = end
      if (this.#skip('"')) return pieces.join('')
      yield
    }
    return undefined
  }

  /** Returns the items of an array, or the entries of an object. */
  *#members(open: string, close: string, depth: number): Work<unknown[] | undefined> {
    const members: unknown[] = []
    do {
      const end = endOfMembers(this.#text, this.#at, this.#at + this.#pieceLength)
      const next = end < 0 ? yield* this.#longMember(open, depth) : this.#shortMembers(open, close, end)
      if (next.length === 0) return undefined
      members.push(...next)
      yield
    } while (this.#skip(','))
    return this.#skip(close) ? members : undefined
  }

  #shortMembers(open: string, close: string, end: number): unknown[] {
    const piece = this.#parse(open + this.#text.slice(this.#at, end) + close) as object
    this.#at = end
    return Array.isArray(piece) ? piece : Object.entries(piece)
  }

  *#longMember(open: string, depth: number): Work<unknown[]> {
    const key = open === '{' && this.#skip('"') ? yield* this.#string() : undefined
    if (open === '{' && (key === undefined || !this.#skip(':'))) return []
    const value = yield* this.#value(depth + 1)
    return value === undefined ? [] : [key === undefined ? value : [key, value]]
  }

  #skip(character: string): boolean {
    if (this.#text[this.#at] !== character) return false
    this.#at++
    return true
  }
}

/** Returns the position of the closing quote, or the first one from `to` on that is not inside an escape. */
function endOfString(text: string, from: number, to: number): number {
  let at = from
  while (at < to && text[at] !== '"') at += text[at] !== '\\' ? 1 : text[at + 1] === 'u' ? 6 : 2
  return at
}

/** Returns the position after the last member that ends before `to`, or -1. */
function endOfMembers(text: string, from: number, to: number): number {
  let end = -1
  let depth = 0
  for (let at = from; at < to; at++) {
    const character = text[at]
    if (character === '"') at = endOfString(text, at + 1, to)
    else if (character === ',' && depth === 0) end = at
    else if (character === '[' || character === '{') depth++
    else if ((character === ']' || character === '}') && depth-- === 0) return at
  }
  return end
}

/** Returns plain data as JSON in UTF-8. Only long strings are cut into pieces. */
export function* writeJsonInSteps(value: unknown): Work<Uint8Array> {
  const parts: Uint8Array[] = []
  for (const piece of jsonPieces(value)) {
    parts.push(utf8(piece))
    yield
  }
  return concatBytes(parts)
}

/** Escapes the halves of a split surrogate pair, which every JSON parser rejoins. */
export function* jsonPieces(value: unknown, pieceLength = usualPieceLength): Generator<string, void> {
  if (!hasLongString(value, pieceLength)) yield JSON.stringify(value ?? null)
  else if (typeof value === 'string') {
    yield '"'
    for (let at = 0; at < value.length; at += pieceLength)
      yield JSON.stringify(value.slice(at, at + pieceLength)).slice(1, -1)
    yield '"'
  } else {
    const isArray = Array.isArray(value)
    let before = isArray ? '[' : '{'
    for (const [key, member] of Object.entries(value as object)) {
      if (member === undefined && !isArray) continue
      yield isArray ? before : `${before}${JSON.stringify(key)}:`
      yield* jsonPieces(member, pieceLength)
      before = ','
    }
    yield isArray ? ']' : '}'
  }
}

function hasLongString(value: unknown, length: number): boolean {
  if (typeof value === 'string') return value.length > length
  return typeof value === 'object' && Object.values(value ?? {}).some(one => hasLongString(one, length))
}
