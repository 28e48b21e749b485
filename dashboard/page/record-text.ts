// Shows the UTF-8 in TXT records, which a zone file has as `\DDD` for each byte (RFC 1035 §5.1).

import { fromUtf8 } from '../../base/bytes.ts'
import { printableText } from '../../base/text/printable-text.ts'

/** The result means the same record when it is typed. Other bytes and invisible characters stay escaped. */
export function readableData(type: string, data: string): string {
  if (type !== 'TXT') return data
  return data.replace(/\\\\|((?:\\(?:12[89]|1[3-9]\d|2\d\d))+)/g, (all, escapes?: string) => {
    const text = escapes && fromUtf8(Uint8Array.from(escapes.slice(1).split('\\'), Number))
    // A decoder drops a byte order mark.
    return text && printableText(text) === text && !all.startsWith('\\239\\187\\191') ? text : all
  })
}

/** `line` is part of a difference, such as `+ www 300 TXT "text"`. Other lines stay as they are. */
export function readableLine(line: string): string {
  return line.replace(/(?<=^[+-] \S+ \d+ TXT ).*/, data => readableData('TXT', data))
}
