// JSON that a person writes: comments and trailing commas are allowed, as in the settings of many editors.

import stripJsonComments from 'strip-json-comments'
import { csvNote, looksLikeCsv } from './csv.ts'

export interface RepeatedKey {
  readonly line: number
  readonly what: string
}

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
  const plain = stripJsonComments(text.replace(/^\ufeff/, ''), { trailingCommas: true })
  let value: unknown
  try {
    value = JSON.parse(plain)
  } catch (error) {
    const line = lineOfJsonError(plain)
    throw new SyntaxError(`line ${line}: ${causeOf(error as SyntaxError, plain, line)}`)
  }
  if (onRepeated !== keepLastKey) for (const key of repeatedKeys(plain)) onRepeated(key)
  return value
}

function causeOf({ message }: SyntaxError, text: string, line: number): string {
  const outsideStrings = (text.split('\n')[line - 1] ?? '').replace(/"(?:[^"\\]|\\.)*"/g, '')
  if (text.trim() === '') return 'the text is empty'
  if (!/^\s*[[{]/.test(text) && looksLikeCsv(text)) return csvNote
  if (/['“”„‘’]/.test(outsideStrings)) return 'strings need straight double quotes'
  if (/[^\S \t\r]|\u200b/.test(outsideStrings)) return 'there is a special space or an invisible character'
  if (outsideStrings.includes('#')) return 'a comment begins with "//"'
  return message.endsWith('is not valid JSON')
    ? 'there is an unexpected character'
    : message.replace(/( in JSON)? at position .*/, '')
}

function* repeatedKeys(text: string): Generator<RepeatedKey> {
  const open: Set<string>[] = []
  let line = 1
  for (const [token, literal, colon] of text.matchAll(/("(?:[^"\\]|\\.)*")(?=(\s*:)?)|[{}\n]/g)) {
    if (token === '\n') line++
    else if (token === '{') open.push(new Set())
    else if (token === '}') open.pop()
    // The key "//" is a common substitute for a comment.
    else if (colon !== undefined && literal !== '"//"') {
      const key: string = JSON.parse(literal!)
      if (open.at(-1)!.has(key))
        yield {
          line,
          what: `${JSON.stringify(key.slice(0, 60))} appears twice in one object, so the first is lost`,
        }
      open.at(-1)!.add(key)
    }
  }
}

/** Returns the lines on which each key of the outermost object of a valid text stands. */
export function linesOfKeys(text: string): Map<string, number[]> {
  const lines = new Map<string, number[]>()
  let line = 1
  let depth = 0
  for (const [token, literal, colon] of stripJsonComments(text).matchAll(
    /("(?:[^"\\]|\\.)*")(?=(\s*:)?)|[{}\n]/g,
  )) {
    if (token === '\n') line++
    else if (token === '{') depth++
    else if (token === '}') depth--
    else if (colon !== undefined && depth === 1) {
      const key: string = JSON.parse(literal!)
      if (!lines.has(key)) lines.set(key, [])
      lines.get(key)!.push(line)
    }
  }
  return lines
}

/** Returns the line at which an invalid text goes wrong. V8 names it only for some errors, and may quote a secret. */
export function lineOfJsonError(text: string): number {
  const lines = stripJsonComments(text, { trailingCommas: true }).trimEnd().split('\n')
  let [first, last] = [1, lines.length]
  while (first < last) {
    const middle = Math.floor((first + last) / 2)
    if (beginsJson(`${lines.slice(0, middle).join('\n')}\n`)) first = middle + 1
    else last = middle
  }
  return first
}

function beginsJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch (error) {
    const { message } = error as SyntaxError
    const position = / at position (\d+) \(line \d+ column \d+\)$/.exec(message)?.[1]
    return message === 'Unexpected end of JSON input' || Number(position) >= text.length
  }
}
