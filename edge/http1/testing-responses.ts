// Test fixture: responses that break the syntax of HTTP/1.1.

const body = 'a\r\n\r\nb'
const withLine = (line: string): string => `HTTP/1.1 200 OK\r\n${line}\r\nContent-Length: 6\r\n\r\n${body}`
const chunked = (chunks: string): string => `HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}`

/** Malformed responses that nginx 1.22 accepts, all with the same body. */
export const sloppyResponses = {
  'LF only': `HTTP/1.1 200 OK\nContent-Length: 6\n\n${body}`,
  'CGI under BusyBox': `HTTP/1.1 200 OK\r\nContent-Type: text/plain\n\n${body}`,
  'CGI with a length': `HTTP/1.1 200 OK\r\nContent-Type: text/plain\nContent-Length: 6\n\n${body}`,
  'one LF': withLine('A: b\nC: d'),
  'CR twice': withLine('A: b\r'),
  'spaces before the status': `HTTP/1.1  200 OK\r\n\r\n${body}`,
  'a second status line': withLine('HTTP/1.1 200 OK'),
  'the same length twice': withLine('Content-Length: 6'),
  'a line without a colon': withLine('nocache'),
  'a name that is no token': withLine('X-Time(ms): 3'),
  'a control character': withLine('A: b\x01c'),
  'spaces after chunk sizes': chunked(`6   \r\n${body}\r\n0\t\r\n\r\n`),
  'spaces in an extension': chunked(`6 ; a = b\r\n${body}\r\n0\r\n\r\n`),
  'chunks with LF': chunked(`6\n${body}\n0\n\n`),
  'trailers with LF': chunked(`6\r\n${body}\r\n0\r\nA: b\n\n`),
}

export const ambiguousResponses = {
  'two lengths': withLine('Content-Length: 5'),
  'a length beside chunks': withLine('Transfer-Encoding: chunked'),
  'a space before the colon': withLine('Transfer-Encoding : chunked'),
  'a disguised name': withLine('Transfer-Encoding\xa0: chunked'),
  'a folded line': withLine('A: b\r\n c'),
  'CR alone': withLine('A: b\rTransfer-Encoding: chunked'),
  'a length inside a value': `HTTP/1.1 200 OK\r\nA: b\nContent-Length: 6\r\n\r\n${body}`,
  'LF in an extension': chunked(`6;a\n${body}\r\n0\r\n\r\n`),
  'a space within a chunk size': chunked(`6 0\r\n${body}\r\n0\r\n\r\n`),
}
