// Finds the SPF, DKIM and DMARC records that mail servers ignore. Text that is pasted from a web page causes most.

import { Fault } from '../../base/fault.ts'
import type { Entry } from './change.ts'
import { dataOfEntry, type RecordSet } from './record-sets.ts'

/** A pasted record may begin with a typographic quote or an invisible character. */
const starts = { SPF: /^[^!-~]*v=spf1/i, DMARC: /^[^!-~]*v=DMARC1/, DKIM: /^[^!-~]*v=DKIM1/ }
const noBreakSpaces = '\u00a0\u2007\u202f'

/** Receivers join the strings of a record (RFC 7208 §3.3). */
export function policyText(entry: Entry): string {
  const octets = Buffer.concat((dataOfEntry('TXT', entry) as { strings: readonly Uint8Array[] }).strings)
  return octets.toString().includes('\ufffd') ? octets.toString('latin1') : octets.toString()
}

/** A DKIM record may omit its version (RFC 6376 §3.6.1). */
export function policyKind(name: string, text: string): string | undefined {
  if (/\._domainkey(\.|$)/.test(name) && /\bp=/.test(text)) return 'DKIM'
  return Object.entries(starts).find(([, start]) => start.test(text))?.[0]
}

/** Describes each record of the set that is garbled. `host` is the full name of the set. */
export function garbledPolicies(host: string, { name, type, entries }: RecordSet): string[] {
  return (type === 'TXT' ? entries : []).map(policyText).flatMap(text => {
    const kind = policyKind(name, text)
    if (kind === undefined) return []
    const what = `the ${kind} record of ${host}`
    const odd = /[^\t -~]/u.exec(text)
    if (odd === null)
      return /^v=spf1[^ ]/i.test(text)
        ? `${what} lacks its spaces: spaces and no-break spaces outside quotes are dropped`
        : []
    const code = `U+${odd[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`
    const character = noBreakSpaces.includes(odd[0])
      ? 'a no-break space'
      : 'a character that is not ASCII text'
    const place = odd.index === 0 ? 'at its start' : `after "${text.slice(0, odd.index).slice(-30)}"`
    return `${what} has ${character} (${code}) ${place}`
  })
}

/** Receivers accept one policy of each kind (RFC 7208 §4.5, RFC 7489 §6.6.3). Returns the kinds that have several. */
export function repeatedPolicies({ name, type, entries }: RecordSet): string[] {
  const kinds = (type === 'TXT' ? entries : []).flatMap(entry => policyKind(name, policyText(entry)) ?? [])
  return [...new Set(kinds.filter((kind, i) => kinds.indexOf(kind) < i))]
}

/** Fault input/invalid. */
export function requireLegiblePolicies(host: string, set: RecordSet): void {
  const [problem] = garbledPolicies(host, set)
  if (problem === undefined) return
  throw new Fault('input/invalid', problem, {
    meaning: 'Mail servers would ignore or reject this record, so nothing was changed.',
    hint: 'Type the record again with ordinary spaces. In a zone file, put it in straight quotes.',
  })
}
