// Splits a zone file into entries of words (RFC 1035 §5.1).
//
// An entry is a line, or several lines while a parenthesis is open. Comments are removed; words keep their escapes
// and quotes. An entry that cannot be split is reported and skipped, so that one run reports all errors.

import type { Word } from '../wire/zone-file-words.ts'
import { zoneLimits } from './zone-limits.ts'

export interface Position {
  /** Undefined if the text is not from a named file. */
  readonly file?: string | undefined
  /** Starts at 1, as columns do. */
  readonly line: number
}

export interface Diagnostic extends Position {
  readonly column: number
  readonly message: string
  readonly code?: 'mixed-ttls' | 'duplicate'
}

export function diagnostic(position: Position | undefined, message: string): Diagnostic {
  return { line: 1, ...position, column: 1, message }
}

export interface Entry {
  /** An empty or invalid line has no words. */
  readonly words: readonly Word[]
  /** The line began with a space, so the owner is that of the previous entry. */
  readonly indented: boolean
  readonly line: number
}

/** Splits `text`, which has one character per octet of the file. */
export function* entriesOf(text: string, report: (diagnostic: Diagnostic) => void): Generator<Entry> {
  const tokenizer = new Tokenizer(text, report)
  for (let entry = tokenizer.next(); entry !== undefined; entry = tokenizer.next()) yield entry
}

const tab = 9
const newline = 10
const carriageReturn = 13
const space = 32
const quote = 34
const open = 40
const close = 41
const semicolon = 59
const backslash = 92

class Tokenizer {
  private readonly text: string
  private readonly report: (diagnostic: Diagnostic) => void
  private at = 0
  private line = 1
  private lineAt = 0

  constructor(text: string, report: (diagnostic: Diagnostic) => void) {
    this.text = text
    this.report = report
  }

  /** Returns the next entry, without words if its line is empty or invalid; undefined at the end. */
  next(): Entry | undefined {
    const { text } = this
    if (this.at >= text.length) return undefined
    const first = text.charCodeAt(this.at)
    const entry = { words: [] as Word[], indented: first === space || first === tab, line: this.line }
    const opened: Word[] = []
    let good = true
    /** Spaces and comments take no memory, and do not count. */
    let bytes = 0
    while (this.at < text.length && bytes <= zoneLimits.entryBytesMax) {
      const start = this.at
      const code = text.charCodeAt(start)
      if (code === newline) {
        this.endLine()
        if (opened.length === 0) break
      } else if (code === space || code === tab || code === carriageReturn) this.at++
      else if (isNoBreakSpace(text, this.at)) this.at += 2
      else if (code === semicolon) this.skipComment()
      else {
        if (code === open) opened.push(this.word(start, ++this.at))
        else if (code === close) {
          if (opened.pop() === undefined) good = this.fail('a closing parenthesis has no opening one', start)
          this.at++
        } else if (!this.readWord(entry.words)) good = false
        bytes += this.at - start
      }
    }
    const isTooLong = bytes > zoneLimits.entryBytesMax
    if (opened[0] !== undefined) {
      const { line, column } = opened[0]
      const within = isTooLong ? ` within ${zoneLimits.entryBytesMax} characters` : ''
      this.report({ line, column, message: `a parenthesis is not closed${within}` })
    } else if (isTooLong) {
      const message = `the record has more than ${zoneLimits.entryBytesMax} characters`
      this.report({ line: entry.line, column: 1, message })
    }
    // The end of such an entry is unknown, so the rest of the file cannot be read.
    if (isTooLong) this.at = text.length
    if (isTooLong || opened.length > 0) good = false
    return good ? entry : { ...entry, words: [] }
  }

  private endLine(): void {
    this.at++
    this.line++
    this.lineAt = this.at
  }

  private skipComment(): void {
    const end = this.text.indexOf('\n', this.at)
    this.at = end < 0 ? this.text.length : end
  }

  private word(start: number, end: number): Word {
    return { raw: this.text.slice(start, end), line: this.line, column: start - this.lineAt + 1 }
  }

  private fail(what: string, at: number): false {
    this.report({ line: this.line, column: at - this.lineAt + 1, message: what })
    return false
  }

  /** Reads one word. Returns false if a quote is not closed on the same line. */
  private readWord(words: Word[]): boolean {
    const { text } = this
    const start = this.at
    const whole = text.charCodeAt(start) === quote
    let quotedAt = -1
    for (; this.at < text.length; this.at++) {
      const code = text.charCodeAt(this.at)
      if (code === newline) break
      if (code === backslash && this.at + 1 < text.length && text.charCodeAt(this.at + 1) !== newline)
        this.at++
      else if (code === quote) {
        quotedAt = quotedAt < 0 ? this.at : -1
        if (whole && quotedAt < 0) {
          this.at++
          break
        }
      } else if (quotedAt < 0 && (isEnd(code) || isNoBreakSpace(text, this.at))) break
    }
    if (quotedAt >= 0) return this.fail('a quote is not closed', quotedAt)
    const word = this.word(start, this.at)
    words.push(text.charCodeAt(this.at) === semicolon ? { ...word, isBeforeComment: true } : word)
    return true
  }
}

function isEnd(code: number): boolean {
  return (
    code === space ||
    code === tab ||
    code === carriageReturn ||
    code === semicolon ||
    code === open ||
    code === close
  )
}

/** Word processors and web pages put U+00A0 in the place of spaces. It is expected in UTF-8. */
function isNoBreakSpace(text: string, at: number): boolean {
  return text.charCodeAt(at) === 0xc2 && text.charCodeAt(at + 1) === 0xa0
}
