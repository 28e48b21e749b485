// The Cookie field of a request (RFC 6265 §5.4). HTTP/2 may split it into several lines.

import { type Field, fieldLines, isNamed } from './message.ts'

/** Returns each cookie as `name=value`. */
export const cookiesOf = (fields: readonly Field[]): string[] =>
  fieldLines(fields, 'cookie').flatMap(line => line.split(';').map(one => one.trim()))

/** Replaces all cookies. */
export function withCookies(fields: readonly Field[], cookies: readonly string[]): Field[] {
  const others = fields.filter(([name]) => !isNamed(name, 'cookie'))
  return cookies.length > 0 ? [...others, ['Cookie', cookies.join('; ')]] : others
}
