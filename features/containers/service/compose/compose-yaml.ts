// Parses the YAML of a Compose file within fixed limits. Time and memory grow linearly with the size of the file.

import {
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  Lexer,
  LineCounter,
  parseDocument,
  type Scalar,
  visit,
} from 'yaml'
import { Fault } from '../../../../base/fault.ts'

export const composeBytesMax = 256 * 1024
/** The parser needs about 1 kB of memory for each token. A line such as `key: value` has three. */
const tokensMax = 30_000
const depthMax = 50
const tooDeep = `the file is nested more than ${depthMax} levels deep`
/** The library searches the document for each alias. */
const aliasesMax = 1000
/** Limit for the characters and values of the file once its aliases are replaced. */
const expandedMax = 4 * composeBytesMax

/** Fault config/invalid names the line. */
export function parseComposeYaml(text: string): unknown {
  if (Buffer.byteLength(text) > composeBytesMax)
    throw invalid(`the file is larger than ${composeBytesMax} bytes`)
  checkTokens(text)
  const lines = new LineCounter()
  try {
    // The library's own check of duplicate keys compares each key with all others.
    const document = parseDocument(text, {
      merge: true,
      uniqueKeys: false,
      lineCounter: lines,
      prettyErrors: false,
      logLevel: 'error',
    })
    const [error] = document.errors
    if (error !== undefined) {
      const { line, col } = lines.linePos(error.pos[0])
      const what = error.code === 'RESOURCE_EXHAUSTION' ? tooDeep : error.message
      throw invalid(`${what} at line ${line}, column ${col}`)
    }
    new SizeCheck(lines).sizeOf(document.contents, 0)
    visit(document, { Scalar: (_, scalar) => correctNumber(scalar) })
    return document.toJS({ maxAliasCount: -1 })
  } catch (cause) {
    if (cause instanceof Fault) throw cause
    throw new Fault('config/invalid', (cause as Error).message.split('\n')[0]!, { cause })
  }
}

/**
 * Compose reads whole numbers as Go does: with 64 bits, with `_` between digits, and as octal after a zero. A number
 * that JavaScript would round, such as the ID of a chat, becomes a text.
 */
function correctNumber(scalar: Scalar): void {
  const { type, tag, source = '', value } = scalar
  if (type !== 'PLAIN' || tag !== undefined || !/^[-+]?\d/.test(source)) return
  const [, sign, digits] =
    /^([-+]?)(0x[\da-f]+|0o[0-7]+|0b[01]+|\d+)$/i.exec(source.replaceAll('_', '')) ?? []
  if (digits === undefined) {
    if (typeof value === 'number' && !Number.isFinite(value)) scalar.value = source
    return
  }
  // More digits than a 64-bit integer has mean a key or an address, which stays a string.
  const size = digits.length > 66 ? undefined : BigInt(digits.replace(/^0(?=[0-7]+$)/, '0o'))
  if (size === undefined || size >= 2n ** 64n) scalar.value = source
  else {
    const whole = sign === '-' ? -size : size
    scalar.value = Number.isSafeInteger(Number(whole)) ? Number(whole) : `${whole}`
  }
}

function checkTokens(text: string): void {
  let tokens = 0
  let line = 1
  for (const token of new Lexer().lex(text)) {
    // The lexer marks the kind of the next token with a control character.
    if (token.trim() > ' ' && ++tokens > tokensMax)
      throw invalid(`the file has more than ${tokensMax} keys, values and punctuation marks at line ${line}`)
    line += token.split('\n').length - 1
  }
}

/** Measures a document as if its aliases were replaced, without replacing them. */
class SizeCheck {
  readonly #lines: LineCounter
  /** The size of an anchor is undefined while its own content is measured. */
  readonly #anchors = new Map<string, number | undefined>()
  #aliases = 0
  #offset = 0

  constructor(lines: LineCounter) {
    this.#lines = lines
  }

  sizeOf(node: unknown, depth: number): number {
    if (isPair(node)) return this.sizeOf(node.key, depth) + this.sizeOf(node.value, depth)
    if (!isAlias(node) && !isScalar(node) && !isCollection(node)) return 1
    this.#offset = node.range?.[0] ?? this.#offset
    if (depth > depthMax) throw this.#invalid(tooDeep)
    if (isAlias(node)) {
      if (++this.#aliases > aliasesMax) throw this.#invalid(`the file has more than ${aliasesMax} aliases`)
      const size = this.#anchors.get(node.source)
      if (size === undefined)
        throw this.#invalid(`the alias *${node.source} refers to no earlier, complete value`)
      return size
    }
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, undefined)
    let size = isScalar(node) ? 1 + `${node.source}`.length : 1
    const keys = new Set<unknown>()
    for (const item of isCollection(node) ? node.items : []) {
      const key = isMap(node) && isPair(item) && isScalar(item.key) ? item.key : undefined
      this.#offset = key?.range?.[0] ?? this.#offset
      if (key !== undefined && keys.has(key.value)) throw this.#invalid(`the key ${key.source} appears twice`)
      keys.add(key?.value)
      size += this.sizeOf(item, depth + 1)
      if (size > expandedMax) throw this.#invalid(`aliases make the file larger than ${expandedMax} bytes`)
    }
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, size)
    return size
  }

  #invalid(what: string): Fault {
    return invalid(`${what} at line ${this.#lines.linePos(this.#offset).line}`)
  }
}

function invalid(what: string): Fault {
  return new Fault('config/invalid', what)
}
