// Turns the octets of a zone file into text for the parser, whatever program saved the file.
//
// The parser expects ASCII with one character per octet. Editors and PowerShell add byte-order marks or write UTF-16;
// these files are converted to UTF-8. Files that are not text at all are rejected with their kind.

import { isUtf8 } from 'node:buffer'
import { stripVTControlCharacters } from 'node:util'
import { syntaxError } from '../wire/zone-file-words.ts'

/** `text` has one character per octet, and so has the result. Throws Fault `config/invalid` for a binary file. */
export function decodeZoneText(text: string): string {
  const decoded = withLineEnds(fromUnicode(text))
  // Old DOS editors end a file with Ctrl-Z.
  const end = decoded.endsWith('\x1a') ? decoded.slice(0, -1) : decoded
  if (end.includes('\0')) throw syntaxError(binaryKind(end))
  // Text that was copied from a terminal may contain its colours.
  return end.includes('\x1b[') ? stripVTControlCharacters(end) : end
}

/** Returns whether `text` has characters outside ASCII that are not UTF-8. */
export function isLegacyText(text: string): boolean {
  return /[\x80-\xff]/.test(text) && !isUtf8(Buffer.from(text, 'latin1'))
}

const bom = '\xef\xbb\xbf'

function fromUnicode(text: string): string {
  if (text.startsWith(bom)) return text.slice(bom.length)
  if (text.startsWith('\x1f\x8b')) throw syntaxError('the file is compressed: unpack it with gunzip')
  if (text.startsWith('\xff\xfe\0\0') || text.startsWith('\0\0\xfe\xff'))
    throw syntaxError('the file is in UTF-32: save it as UTF-8')
  const encoding = utf16Of(text)
  if (encoding === undefined) return text
  const decoded = new TextDecoder(encoding).decode(Buffer.from(text, 'latin1'))
  return Buffer.from(decoded).toString('latin1')
}

/** UTF-16 is known by its byte-order mark, or by a zero beside each of the first two characters. */
function utf16Of(text: string): 'utf-16le' | 'utf-16be' | undefined {
  if (text.startsWith('\xff\xfe') || /^[^\0]\0[^\0]\0/.test(text)) return 'utf-16le'
  return text.startsWith('\xfe\xff') || /^\0[^\0]\0[^\0]/.test(text) ? 'utf-16be' : undefined
}

/** Files of old Macintosh programs separate lines with CR only. */
function withLineEnds(text: string): string {
  return text.includes('\r') && !text.includes('\n') ? text.replaceAll('\r', '\n') : text
}

/** Secondaries of BIND store zones in its raw format: format number 2 or 3, then the version. */
function binaryKind(text: string): string {
  if (!text.startsWith('\0\0\0\x02') && !text.startsWith('\0\0\0\x03'))
    return 'the file contains zero octets: it is binary or damaged'
  return 'the file is in the raw format of BIND: convert it with named-compilezone -f raw -F text -o FILE ZONE RAWFILE'
}
