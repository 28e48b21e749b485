// A domain name in wire form without the closing zero, one character per octet: `www.inxt` is '\x03www\x04inxt', the
// root is ''.
//
// A string can be compared, hashed and sliced quickly, and no octet needs escaping. Length octets are at most 63 and
// 'A' is 65, so converting the whole string to lower case changes labels only. The case of the input is kept (RFC
// 4343; resolvers also use it as entropy), and look-ups convert to lower case first. An array of labels would be
// easier to read but costs an object per label.
//
// A compression pointer (RFC 1035 §4.1.4) must point before the part that contains it, so reading always ends; the
// number of pointers is limited too.

import { domainToASCII } from 'node:url'
import { Fault } from '../../base/fault.ts'
import { malformed, type Reader } from './reader.ts'

declare const brand: unique symbol
export type Name = string & { readonly [brand]: 'name' }

export const rootName = '' as Name

export const labelBytesMax = 63
/** 255 octets on the wire (RFC 1035 §2.3.4), minus the terminating zero. */
export const nameBytesMax = 255 - 1
/** An escape takes four characters for one octet. */
const nameTextMax = 4 * 256
/** Compression pointers followed per name. All 127 labels could have one, but real encoders use two or three. */
const hopsMax = 32
/** No name can start within the header. */
const headerBytes = 12

/** Reads a name and follows its compression pointers. The reader continues after the first part. Throws a Fault. */
export function readName(reader: Reader): Name {
  const { bytes, firstName } = reader
  let name = ''
  let start = reader.at // the part being read
  // Most owners in an answer are a pointer to its question.
  if (firstName !== undefined && bytes[start] === 0xc0 && bytes[start + 1] === headerBytes) {
    reader.at += 2
    return firstName as Name
  }
  let at = start
  let resumeAt = -1
  for (let hops = 0; ;) {
    const length = bytes[at]
    if (length === undefined) throw malformed('a name runs past the end')
    if (length <= labelBytesMax && length > 0) {
      at += 1 + length
      continue
    }
    if (name.length + at - start > nameBytesMax) throw malformed('a name has more than 255 octets')
    name += bytes.toString('latin1', start, at)
    if (length === 0) break
    const low = bytes[at + 1]
    if (length < 0xc0 || low === undefined)
      throw malformed('an unknown kind of label, or an incomplete pointer')
    if (++hops > hopsMax) throw malformed(`a name with more than ${hopsMax} pointers`)
    if (resumeAt < 0) resumeAt = at + 2
    const target = ((length & 0x3f) << 8) | low
    if (target >= start || target < headerBytes)
      throw malformed('a compression pointer that does not point backwards')
    start = at = target
  }
  if (reader.at === headerBytes) reader.firstName = name as Name
  reader.at = resumeAt < 0 ? at + 1 : resumeAt
  return name as Name
}

/** Removes the first label. The parent of the root is the root. */
export function parentOf(name: Name): Name {
  return name.slice(1 + name.charCodeAt(0)) as Name
}

/**
 * Adds `label` in front of `name`. Throws Fault `name/invalid` unless the label has 1 to 63 characters below U+0100.
 */
export function childOf(label: string, name: Name): Name {
  if (label.length < 1 || label.length > labelBytesMax) {
    throw new Fault('name/invalid', `a label of ${label.length} octets: "${label.slice(0, 80)}"`)
  }
  const child = String.fromCharCode(label.length) + label + name
  if (child.length > nameBytesMax) throw new Fault('name/invalid', `a name of ${child.length + 1} octets`)
  return child as Name
}

/** Returns the uncompressed wire form, with the closing zero. */
export function nameOctets(name: Name): Uint8Array {
  return Uint8Array.from(Buffer.from(`${name}\0`, 'latin1'))
}

export function labelsOf(name: Name): string[] {
  const labels: string[] = []
  for (let at = 0; at < name.length; at += 1 + name.charCodeAt(at)) {
    labels.push(name.slice(at + 1, at + 1 + name.charCodeAt(at)))
  }
  return labels
}

export function labelCount(name: Name): number {
  let count = 0
  for (let at = 0; at < name.length; at += 1 + name.charCodeAt(at)) count++
  return count
}

/** Returns the ancestor of `name` with `count` labels. */
export function ancestorOf(name: Name, count: number): Name {
  let start = 0
  for (let left = labelCount(name); left > count; left--) start += 1 + name.charCodeAt(start)
  return name.slice(start) as Name
}

/** Converts A–Z to a–z. `toLowerCase` alone would also change octets above 127 (RFC 4343 §3). */
export function foldCase(name: Name): Name {
  // The loop is quicker than regular expressions for names of usual length.
  let hasCapital = false
  let allBits = 0
  for (let at = 0; at < name.length; at++) {
    const code = name.charCodeAt(at)
    hasCapital ||= code >= 0x41 && code <= 0x5a
    allBits |= code
  }
  if (!hasCapital) return name
  if (allBits < 0x80) return name.toLowerCase() as Name
  return name.replace(/[A-Z]+/g, letters => letters.toLowerCase()) as Name
}

/**
 * Returns a string that sorts in the canonical order of names (RFC 4034 §6.1): labels in reverse order, in lower
 * case.
 */
export function canonicalKey(name: Name): string {
  const labels = labelsOf(foldCase(name)).reverse()
  const key = labels.join('\0')
  // Zero separates labels, so zero and one within labels are escaped: 0 becomes 1 1, 1 becomes 1 2.
  return labels.every(isPlain) ? key : labels.map(escaped).join('\0')
}

function isPlain(label: string): boolean {
  for (let i = 0; i < label.length; i++) if (label.charCodeAt(i) < 2) return false
  return true
}

function escaped(label: string): string {
  return label.replaceAll('\x01', '\x01\x02').replaceAll('\0', '\x01\x01')
}

/** Compares in canonical order (RFC 4034 §6.1): negative if `a` comes first, 0 for equal names. */
export function compareNames(a: Name, b: Name): number {
  const left = labelsOf(foldCase(a))
  const right = labelsOf(foldCase(b))
  for (let i = 1; i <= Math.min(left.length, right.length); i++) {
    const one = left[left.length - i]!
    const other = right[right.length - i]!
    // One character is one octet, so string order is octet order.
    if (one !== other) return one < other ? -1 : 1
  }
  return left.length - right.length
}

/** Returns whether `name` equals `ancestor` or is below it. Both must have the same case. */
export function isWithin(name: Name, ancestor: Name): boolean {
  if (!name.endsWith(ancestor)) return false
  let at = 0
  while (at < name.length - ancestor.length) at += 1 + name.charCodeAt(at)
  return at === name.length - ancestor.length
}

/**
 * Converts labels in other scripts to A-labels (RFC 5890), which is what resolvers ask for: `bücher` to
 * `xn--bcher-kva`. Throws Fault `name/invalid`.
 */
export function asciiName(text: string): string {
  if (text.length > nameTextMax)
    throw new Fault('name/invalid', `a name of ${text.length} characters: "${text.slice(0, 60)}…"`)
  if (/^[\0-\x7f]*$/.test(text)) return text
  return text
    .split('.')
    .map(label => {
      if (/^[\0-\x7f]*$/.test(label)) return label
      const ascii = domainToASCII(label)
      if (ascii === '') throw new Fault('name/invalid', `not a domain name: "${text.slice(0, 300)}"`)
      return ascii
    })
    .join('.')
}

/**
 * Parses the presentation format: `\DDD` and `\x` as in RFC 1035 §5.1, closing dot optional, other scripts as in
 * `asciiName`. Throws Fault `name/invalid`.
 */
export function parseName(typed: string): Name {
  const text = asciiName(typed)
  if (text === '' || text === '.') return rootName
  if (/^[!-[\]-~]+$/.test(text)) {
    const plain = (text.endsWith('.') ? text.slice(0, -1) : text).split('.')
    return plain.reduceRight<Name>((name, label) => childOf(label, name), rootName)
  }
  const labels: string[] = ['']
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '.') {
      labels.push('')
      continue
    }
    const escaped = text[at] === '\\' ? /^([0-9]{3}|[^0-9])/.exec(text.slice(at + 1, at + 4)) : undefined
    const piece = escaped?.[0]
    const code = piece?.length === 3 ? Number(piece) : (piece ?? text[at]!).charCodeAt(0)
    if (escaped === null || code > 255) {
      throw new Fault('name/invalid', `not a domain name, at character ${at + 1}: "${text.slice(0, 300)}"`)
    }
    labels[labels.length - 1] += String.fromCharCode(code)
    at += piece?.length ?? 0
  }
  if (labels.at(-1) === '') labels.pop()
  return labels.reduceRight<Name>((name, label) => childOf(label, name), rootName)
}

/** Formats a name with the closing dot. Characters with a meaning in zone files are escaped. */
export function nameText(name: Name): string {
  if (name === rootName) return '.'
  return labelsOf(name)
    .map(label => `${labelText(label)}.`)
    .join('')
}

/**
 * Puts a backslash before characters that have a meaning in zone files; writes a space and everything outside
 * printable ASCII as `\DDD`.
 */
function labelText(label: string): string {
  let text = ''
  for (const octet of label) {
    const code = octet.charCodeAt(0)
    if (code < 0x21 || code > 0x7e) text += `\\${String(code).padStart(3, '0')}`
    else text += '"$().;@\\'.includes(octet) ? `\\${octet}` : octet
  }
  return text
}

/** Converts A–Z to lower case. Length octets are below 'A'. */
export function foldOctet(octet: number): number {
  return octet >= 0x41 && octet <= 0x5a ? octet | 0x20 : octet
}
