// How claims spell the name of a domain.
//
// DomainClaims.sol accepts only host names, but zones have other names too: `_acme-challenge.example.org`, or
// `0/26.2.0.192.in-addr.arpa` (RFC 2317). Such a label is escaped, with a prefix of the kind that RFC 5890 §2.3.1
// reserves for encodings.

import { isLabel } from './label.ts'

const prefix = 'zz--'
const labelPattern = /^(?![/-])[a-z0-9_/-]{1,63}(?<!-)$/
/** A name has at most 255 bytes in wire format (RFC 1035 §2.3.4). */
const charsMax = 253

/**
 * Whether `name` is the name of a zone, in lower case and without a dot at the end. The spelling of another name is
 * none, because both would have the same claim and token.
 */
export function isDomainName(name: string): boolean {
  if (name.length > charsMax || domainOfSpelling(name) !== name) return false
  return name.split('.').every(label => labelPattern.test(label))
}

/** The result may be too long for the contract. Host names stay as they are. */
export function claimSpelling(name: string): string {
  return name.split('.').map(escapeLabel).join('.')
}

/** The inverse of `claimSpelling`. */
export function domainOfSpelling(spelling: string): string {
  return spelling.includes(prefix) ? spelling.split('.').map(unescapeLabel).join('.') : spelling
}

function escapeLabel(label: string): string {
  if (isLabel(label)) return label
  return prefix + label.replace(/[_/z]/g, character => `z${character.charCodeAt(0).toString(16)}`)
}

function unescapeLabel(spelled: string): string {
  const label = spelled
    .slice(prefix.length)
    .replace(/z([0-9a-f]{2})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
  return labelPattern.test(label) && escapeLabel(label) === spelled ? label : spelled
}
