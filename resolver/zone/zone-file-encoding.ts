// Turns the octets of a zone file into text for the parser, whatever program saved the file.
//
// The parser expects ASCII with one character per octet. Editors and PowerShell add byte-order marks or write UTF-16;
// these files are converted to UTF-8. Files that are not text at all are rejected with their kind.

import { isUtf8 } from 'node:buffer'
import { stripVTControlCharacters } from 'node:util'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { fileText } from '../../base/bytes.ts'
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

function fromUnicode(text: string): string {
  const encoding = getBOMEncoding(Buffer.from(text.slice(0, 3), 'latin1'))
  if (encoding === null) return text
  // Decoding would replace invalid UTF-8, but a record may hold any octets (RFC 1035 §3.3).
  if (encoding === 'utf-8') return text.slice(3)
  return Buffer.from(fileText(Buffer.from(text, 'latin1'))).toString('latin1')
}

/** Files of old Macintosh programs separate lines with CR only. */
function withLineEnds(text: string): string {
  return text.includes('\r') && !text.includes('\n') ? text.replaceAll('\r', '\n') : text
}

/** Secondaries of BIND store zones in its raw format: format number 2 or 3, then the version. */
function binaryKind(text: string): string {
  if (text.startsWith('\x1f\x8b')) return 'the file is compressed: unpack it with gunzip'
  if (!text.startsWith('\0\0\0\x02') && !text.startsWith('\0\0\0\x03'))
    return 'the file contains zero octets: it is binary or damaged, or must be saved as UTF-8'
  return 'the file is in the raw format of BIND: convert it with named-compilezone -f raw -F text -o FILE ZONE RAWFILE'
}
