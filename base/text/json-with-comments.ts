// JSON that a person writes: comments and trailing commas are allowed, as in the settings of many editors.

import { createScanner, visit } from 'jsonc-parser'
import stripJsonComments from 'strip-json-comments'
import { csvNote, looksLikeCsv } from './csv.ts'

export interface RepeatedKey {
  readonly line: number
  readonly what: string
}

export interface JsonKey {
  readonly name: string
  readonly line: number
  /** Key of the enclosing object; undefined in the outermost one. */
  readonly parent: JsonKey | undefined
  /** Position of the value, or of its opening bracket. */
  readonly span: readonly [start: number, end: number]
  /** Whether the same object has had this key before. */
  readonly isRepeated: boolean
}

const lineBreak = /\r\n?|\n/

const plainJson = (text: string): string => stripJsonComments(text, { trailingCommas: true })

/** For a text that is in use already, or that belongs to another program. */
export function keepLastKey(): void {}

function refuse({ line, what }: RepeatedKey): never {
  throw new SyntaxError(`line ${line}: ${what}`)
}

/**
 * Throws SyntaxError, which names the line and quotes no value. A key that one object has twice is an error too, unless
 * `onRepeated` is given: then its last value counts.
 */
export function parseJsonText(text: string, onRepeated: (key: RepeatedKey) => void = refuse): unknown {
  const plain = plainJson(text)
  let value: unknown
  try {
    value = JSON.parse(plain)
  } catch (error) {
    const line = lineOfJsonError(text)
    throw new SyntaxError(`line ${line}: ${causeOf(error as SyntaxError, plain, line)}`)
  }
  if (onRepeated === keepLastKey) return value
  // The key "//" is a common substitute for a comment.
  for (const { name, line, isRepeated } of keysOf(plain))
    if (isRepeated && name !== '//')
      onRepeated({
        line,
        what: `${JSON.stringify(name.slice(0, 60))} appears twice in one object, so the first is lost`,
      })
  return value
}

function causeOf({ message }: SyntaxError, text: string, line: number): string {
  const outsideStrings = (text.split(lineBreak)[line - 1] ?? '').replace(/"(?:[^"\\]|\\.)*"/g, '')
  if (text.trim() === '') return 'the text is empty'
  if (!/^\s*[[{]/.test(text) && looksLikeCsv(text)) return csvNote
  if (/['“”„‘’]/.test(outsideStrings)) return 'strings need straight double quotes'
  if (/[^\S \t\r]|\u200b/.test(outsideStrings)) return 'there is a special space or an invisible character'
  if (outsideStrings.includes('#')) return 'a comment begins with "//"'
  return message.endsWith('is not valid JSON')
    ? 'there is an unexpected character'
    : message.replace(/( in JSON)? at position .*/, '')
}

/** Yields the keys of a valid text in order. Uses the scanner, because the parser's recursion limits the depth. */
export function* keysOf(text: string): Generator<JsonKey> {
  const scanner = createScanner(text, true)
  const next = (): string | undefined => {
    scanner.scan()
    return text[scanner.getTokenOffset()]
  }
  const open: { readonly parent: JsonKey | undefined; readonly names: Set<string> }[] = []
  let key: JsonKey | undefined
  for (let first = next(); first !== undefined;) {
    if (first === '{') open.push({ parent: key, names: new Set() })
    else if (first === '}') key = open.pop()!.parent
    const [name, line] = [scanner.getTokenValue(), scanner.getTokenStartLine() + 1]
    first = next()
    if (first !== ':') continue
    first = next()
    const { parent, names } = open.at(-1)!
    const span = [scanner.getTokenOffset(), scanner.getPosition()] as const
    key = { name, line, parent, span, isRepeated: names.has(name) }
    names.add(name)
    yield key
  }
}

/** Returns the line at which an invalid text goes wrong. V8 names it only for some errors, and may quote a secret. */
export function lineOfJsonError(text: string): number {
  const plain = plainJson(text)
  let first: number | undefined
  try {
    visit(plain, { onError: (_code, _offset, _length, line) => void (first ??= line) })
  } catch (error) {
    // Thousands of levels overflow the stack.
    if (!(error instanceof RangeError)) throw error
  }
  // A text that ends too early goes wrong in its last line that is not blank.
  return Math.min((first ?? 0) + 1, plain.trimEnd().split(lineBreak).length)
}
