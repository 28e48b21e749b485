// Rewrites a sloppy response head, such as that of a CGI script or an appliance, into a valid one (RFC 9112 §2.2).
//
// It repairs what nginx accepts, as long as the length of the body stays beyond doubt. The strict parser then decides.

import { kindOfName } from '../semantics/header-validation.ts'
import { InvalidResponse } from './parse-response-head.ts'

/** Control characters other than NUL, tab and line ends. */
const controls = /[^\0\t\r\n\x20-\x7e\x80-\xff]/g
const framing = /^[^:]*(content-length|transfer-encoding)/i

/** `text` is latin1, with the empty line at its end. The result lacks that line. Throws InvalidResponse. */
export function repairResponseHead(text: string): string {
  // A parser that knows only CRLF sees the same head, but with this field inside the value of another.
  if (text.endsWith('\r\n\r\n') && /[^\r]\n(content-length|transfer-encoding)/i.test(text))
    throw new InvalidResponse('the length of its response follows a line without a carriage return')
  const [first, ...lines] = text.split(/\r{0,2}\n/).slice(0, -2)
  const status = first!.replace(/^HTTP\/1\.[2-9]/, 'HTTP/1.1').replace(/^(\S+) +(\d{3})( .*)?$/, '$1 $2')
  const lengths = new Set<string>()
  const fields = lines.flatMap(line => {
    const length = /^content-length:[ \t]*(\d+)[ \t]*$/i.exec(line)?.[1]
    if (length !== undefined) {
      const isRepeated = lengths.has(length)
      lengths.add(length)
      return isRepeated ? [] : line
    }
    if (framing.test(line)) return line
    // IIS can repeat the status line.
    if (line.startsWith('HTTP/')) return []
    const name = line.split(':', 1)[0]!
    const isField = name !== line && kindOfName(name) !== 'malformed'
    if (isField) return line.replace(controls, ' ')
    return /^[!-~\x80-\xff]+$/.test(name) ? [] : line
  })
  return [status, ...fields].join('\r\n')
}
