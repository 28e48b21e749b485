// Recognises logins that authenticate the connection instead of the request. A proxy must not share such a connection
// between clients (RFC 4559 §6).

import { type Field, fieldValue } from '../semantics/message.ts'

/** Matches at any word, because origins differ in which of several Authorization lines they read. */
const schemes = /(^|[\s,])(ntlm|negotiate|nego2|kerberos)/i

export function hasConnectionLogin(fields: readonly Field[]): boolean {
  const credentials = fieldValue(fields, 'authorization')
  return credentials !== undefined && schemes.test(credentials)
}
