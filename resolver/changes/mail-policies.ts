// Finds the SPF, DKIM and DMARC records that mail servers ignore. Text that is pasted from a web page causes most.

import { Fault } from '../../base/fault.ts'
import { invalidSpfTerm } from '../zone/spf.ts'
import type { Entry } from './change.ts'
import { dataOfEntry, type RecordSet } from './record-sets.ts'

/** A pasted record may begin with a quote, a space or an invisible character. */
const pastedStart = /^(?:[^!-~]|["'\\])+/
const starts = { SPF: /^v=spf1/i, DMARC: /^v=DMARC1/, DKIM: /^v=DKIM1/ }
const oddCharacters: readonly (readonly [RegExp, string])[] = [
  [/[\u00a0\u2007\u202f]/, 'a no-break space'],
  [/[\r\n]/, 'a line break'],
  [/\p{Cc}/u, 'a control character'],
  [/["']/, 'a quote within its text'],
  [/[ \\]/, 'a stray character'],
]

/** The values of known tags (RFC 6376 §3.6.1, RFC 7489 §6.4). Receivers ignore other tags. */
const tagValues: readonly (readonly [kind: string, tag: RegExp, value: RegExp])[] = [
  ['DKIM', /^p$/, /^[a-z\d+/\s]*(=\s*){0,2}$/i],
  ['DKIM', /^[hkst]$/, /^[\w\s:*-]*$/],
  ['DMARC', /^[ns]?p$/i, /^(none|quarantine|reject)$/i],
  ['DMARC', /^(adkim|aspf)$/i, /^[rs]$/i],
  ['DMARC', /^(fo|pct|rf|ri)$/i, /^[\w\s:-]*$/],
  // A URI has no backslash, and a space ends it.
  ['DMARC', /^ru[af]$/i, /^(?!.*(\\|\s\w+\s*=))/],
]

/** Receivers join the strings of a record (RFC 7208 §3.3). */
export function policyText(entry: Entry): string {
  const octets = Buffer.concat((dataOfEntry('TXT', entry) as { strings: readonly Uint8Array[] }).strings)
  return octets.toString().includes('\ufffd') ? octets.toString('latin1') : octets.toString()
}

/** A DKIM record may omit its version (RFC 6376 §3.6.1). */
export function policyKind(name: string, text: string): string | undefined {
  if (/\._domainkey(\.|$)/.test(name) && /\bp=/.test(text)) return 'DKIM'
  return Object.entries(starts).find(([, start]) => start.test(text.replace(pastedStart, '')))?.[0]
}

/** Describes each record of the set that is garbled. `host` is the full name of the set. */
export function garbledPolicies(host: string, { name, type, entries }: RecordSet): string[] {
  return (type === 'TXT' ? entries : []).map(policyText).flatMap(text => {
    const kind = policyKind(name, text)
    const flaw = kind && flawOf(kind, text)
    return flaw ? `the ${kind} record of ${host} ${flaw}` : []
  })
}

function flawOf(kind: string, whole: string): string | undefined {
  // A DKIM record may be folded, and no program reads its note (RFC 6376 §3.2, §3.6.1).
  const text =
    kind === 'DKIM' ? whole.replace(/[\r\n]|(?<=(^|;)\s*n=)[^;]*/g, '').replace(/^[ \t]+/, '') : whole
  const odd = /^[\t '\\]|[^\t !#-~]/u.exec(text)
  if (odd !== null) {
    const code = `U+${odd[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`
    const [, character = 'a character that is not ASCII text'] =
      oddCharacters.find(([pattern]) => pattern.test(odd[0])) ?? []
    const place = odd.index === 0 ? 'at its start' : `after "${text.slice(0, odd.index).slice(-30)}"`
    return `has ${character} (${code}) ${place}`
  }
  if (kind !== 'SPF') return tagFlawOf(kind, text)
  if (/^v=spf1[^ ]/i.test(text))
    return 'lacks its spaces: spaces and no-break spaces outside quotes are dropped'
  const term = invalidSpfTerm(text)
  return term && `has the invalid term "${term.slice(0, 80)}" (receivers join its strings without spaces)`
}

function tagFlawOf(kind: string, text: string): string | undefined {
  if (/^v=(DKIM|DMARC)1\s*[^\s;]/.test(text)) return 'lacks the semicolon after its version'
  for (const part of text.split(';').map(one => one.trim())) {
    const [, tag = '', value = ''] = /^(\w+)\s*=\s*(.*)/.exec(part) ?? []
    const [, , valid] = tagValues.find(row => row[0] === kind && row[1].test(tag)) ?? []
    if (valid === undefined || valid.test(value)) continue
    if (value.includes('\\')) return `has a backslash in its tag "${tag}"`
    if (/\s[a-z]{1,5}=/.test(value)) return `lacks the semicolon after its tag "${tag}"`
    return `has the invalid tag "${part.slice(0, 40)}"`
  }
  return undefined
}

/** Receivers accept one policy of each kind (RFC 7208 §4.5, RFC 7489 §6.6.3). Returns the kinds that have several. */
export function repeatedPolicies({ name, type, entries }: RecordSet): string[] {
  const texts = (type === 'TXT' ? entries : []).map(policyText).filter(text => !pastedStart.test(text))
  const kinds = texts.flatMap(text => policyKind(name, text) ?? [])
  return [...new Set(kinds.filter((kind, i) => kinds.indexOf(kind) < i))]
}

/** Fault input/invalid. */
export function requireLegiblePolicies(host: string, set: RecordSet): void {
  const [problem] = garbledPolicies(host, set)
  if (problem === undefined) return
  throw new Fault('input/invalid', problem, {
    meaning: 'Mail servers would ignore or reject this record, so nothing was changed.',
    hint: 'Type the record again with ordinary spaces. In a zone file, put it in one pair of straight quotes.',
  })
}
