// Files with secrets on the author's own machine, such as `.dev.vars` and `.env`. `inxt publish` never publishes them.
//
// Nobody can read a stored secret to check it. So a line is an error if a part of it would be lost or damaged, and gets
// a warning if it may be meant in another way. Neither quotes the file, because any part of it may be a secret.
//
// `parseEnv` alone would not do: without a word, it cuts `A=x#y` at the `#`, and `A="{\"id\":7}"` at the second quote.

import { parseEnv } from 'node:util'
import { Fault } from '../../../base/fault.ts'
import { csvNote, looksLikeCsv } from '../../../base/text/csv.ts'

export interface SecretFile {
  /** Lines with errors are read as Node.js reads them. */
  readonly values: Record<string, string>
  /** Each begins with `FILE:LINE`. */
  readonly errors: readonly string[]
  readonly warnings: readonly string[]
}

const errorsMax = 10
const blank = String.raw`[^\S\n]`
const assignment = String.raw`${blank}*(?:export${blank}+)?(?<name>[\w.-]+)${blank}*(?:=|:(?=\s|$))(?<gap>${blank}*)`
const end = String.raw`(?=${blank}*(?:#[^\n]*)?(?:\n|$))`
const quoted = String.raw`(?<quoted>"(?:\\[^]|[^"\\])*"|'[^']*'|\x60[^\x60]*\x60)${end}`
const pem = String.raw`(?<pem>-----BEGIN [A-Z\d ]+-----\n(?:[A-Za-z\d+/=]*\n)+-----END [A-Z\d ]+-----)${end}`
const entry = new RegExp(String.raw`(?:${assignment}(?:${quoted}|${pem})?)?(?<rest>[^\n]*)\n?`, 'g')
const otherComment = /^\s*(\/\/|;|\[.*\]\s*$|[-=*]+\s*$)/

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', '"': '"', '\\': '\\', $: '$' }
const useSingleQuotes = 'put the value in single quotes'
const plainErrors = [
  [/^["'`]/, 'the closing quote is missing, or text follows it'],
  [/^[“”„‘’‚«»]/, 'the value is in typographic quotes: use " or \''],
  [/#/, `"#" may begin a comment: put a space before a comment, or ${useSingleQuotes}`],
  [/^-----BEGIN [^-]*-----$|^=$|^\\$|\s\\$/, 'put a value of several lines in quotes'],
] as const
const plainDoubts = [
  [/^[^"']*["']$/, 'the opening quote seems to be missing'],
  [/\s\/\/(\s|$)/, 'the value includes "//" and the text after it: a comment begins with "#"'],
  [/^[^=]*[\s;][A-Z][A-Z\d_]+=[^=]/, 'the line seems to set two names, but is one value'],
] as const

/** `text` is the result of `readTextFile`, which knows byte-order marks. Fault config/invalid if it is not text. */
export function parseSecretFile(text: string, path: string): SecretFile {
  if (text.includes('\0'))
    throw new Fault('config/invalid', `${path} is not in UTF-8: save it in this encoding`)
  const source = text.replace(/\r\n?/g, '\n')
  const found = new Map<string, { value: string; line: number }>()
  const errors: string[] = []
  const warnings: string[] = []
  let line = 1
  for (const { 0: whole, groups = {} } of source.matchAll(entry)) {
    const { name, rest = '' } = groups
    const report = (list: string[], what: string) => list.push(`${path}:${line}: ${what}`)
    if (name !== undefined) {
      const read = readValue(groups, other => found.has(other))
      const earlier = found.get(name)
      if ('error' in read) {
        report(errors, read.error)
        found.delete(name)
      } else {
        if (read.doubt) report(warnings, read.doubt)
        if (earlier && earlier.value !== read.value)
          report(warnings, `this value replaces that of line ${earlier.line}, which has the same name`)
        found.set(name, { value: read.value, line })
      }
    } else if (!/^\s*(#|$)/.test(rest))
      report(
        otherComment.test(rest) ? warnings : errors,
        'the line is neither NAME=value nor a comment that begins with "#"',
      )
    line += whole.split('\n').length - 1
  }
  const values = Object.fromEntries([...found].map(([name, { value }]) => [name, value]))
  const shown = warnings.slice(0, errorsMax)
  if (errors.length === 0) return { values, errors, warnings: shown }
  return {
    values: { ...(parseEnv(source) as Record<string, string>), ...values },
    errors: looksLikeCsv(source) ? [`${errors[0]}; ${csvNote}`] : errors.slice(0, errorsMax),
    warnings: shown,
  }
}

type Reading = { readonly value: string; readonly doubt?: string | undefined } | { readonly error: string }

function readValue(
  { gap, quoted, pem, rest = '' }: Partial<Record<string, string>>,
  isName: (name: string) => boolean,
): Reading {
  const written = quoted?.slice(1, -1) ?? pem ?? (gap + rest).split(/\s#|^#(?!\S)/, 1)[0]!.trim()
  if (written.includes('\ufffd'))
    return { error: 'the value is not in UTF-8: save the file in this encoding' }
  if (/^[\u200b\u2060]|[\u200b\u2060]$/.test(written))
    return { error: 'the value begins or ends with an invisible character' }
  const inPlain = (rules: readonly (readonly [RegExp, string])[]) =>
    (quoted ?? pem) === undefined ? rules.find(([pattern]) => pattern.test(written))?.[1] : undefined
  const error = inPlain(plainErrors)
  if (error) return { error }
  let doubt = inPlain(plainDoubts)
  if (/\n[^\w\n]*(export )?([A-Za-z_]\w*[ \t]*=[ \t]*[^=\s]|[A-Z][A-Z\d_]+: )/.test(written))
    doubt = 'the closing quote seems to be missing, because a later line of the value sets a name'
  if (quoted !== undefined && quoted[0] !== '"') return { value: written, doubt }
  for (const [, opening, name] of written.matchAll(/(?<!\\)\$(?:(\{[A-Za-z_]\w*[}:-]|\([a-z]+ )|(\w+))/g))
    if (opening !== undefined || isName(name!))
      doubt ??= `variables and commands are not expanded: write their result, or ${useSingleQuotes}`
  return quoted === undefined ? { value: written, doubt } : { doubt, ...unescaped(written) }
}

/** A text without any known escape keeps its backslashes, such as those of a Windows path. */
function unescaped(text: string): Reading {
  const used = new Set(Array.from(text.matchAll(/\\(.)/gs), ([, character]) => character!))
  const known = [...used].filter(character => character in escapes)
  if (known.length === 0) return { value: text }
  if (known.length === used.size && (used.has('"') || !used.has('\\'))) {
    const value = text.replace(/\\(.)/gs, (_, character) => escapes[character]!)
    // Node.js keeps these two, as in "CORP\robert".
    if (!used.has('r') && !used.has('$')) return { value }
    return { value, doubt: `a backslash is read as an escape: to keep it, ${useSingleQuotes}` }
  }
  const doubt = `programs read these backslashes differently: ${useSingleQuotes}`
  return used.has('"') ? { error: doubt } : { value: text.replaceAll('\\n', '\n'), doubt }
}
