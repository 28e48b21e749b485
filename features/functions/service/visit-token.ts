// Carries what the edge knows of a visitor through a function, so that `next()` reaches the origin as that visitor.
//
// The token is a header field with an HMAC. A function can drop it, but cannot invent an address or a host.

import { createHmac, timingSafeEqual } from 'node:crypto'
import type { FunctionVersion } from '../../../edge/dependencies.ts'
import type { Visit } from '../../../edge/proxy/origin-messages.ts'

const macOf = (key: Uint8Array, { label, root }: FunctionVersion, text: string): string =>
  createHmac('sha256', key).update(`${label} ${root} ${text}`).digest('base64url')

export function visitToken(key: Uint8Array, site: FunctionVersion, visit: Visit): string {
  const text = Buffer.from(JSON.stringify(visit)).toString('base64url')
  return `${text}.${macOf(key, site, text)}`
}

/** Returns undefined unless this edge has made the token for this version. */
export function readVisit(key: Uint8Array, site: FunctionVersion, token = ''): Visit | undefined {
  const [text = '', mac] = token.split('.')
  if (mac === undefined) return undefined
  const [sent, expected] = [Buffer.from(mac), Buffer.from(macOf(key, site, text))]
  if (sent.length !== expected.length || !timingSafeEqual(sent, expected)) return undefined
  return JSON.parse(Buffer.from(text, 'base64url').toString())
}
