// Reads and writes X-Inxt-Shield, which edges send each other on the way to a shield or a home edge.
//
//   request    VERSION | VERSION; relay | function BASE64
//   response   VERSION | ran | silent | broken | malformed
//
// Only the channel between edges reads it in a request (services/proxy/io/shield-channel.ts), so no visitor can set it.

import { type EdgeRequest, type Field, fieldValue, isNamed } from '../semantics/message.ts'
import { type OriginFailure, shieldField, wasSent } from './origin-messages.ts'

/** All fields are absent if the other edge has declined. */
export interface ShieldReply {
  /** Version of the site with which the shield has answered. */
  readonly version?: string | undefined
  /** Whether the home edge may have run the function. */
  readonly hasRun?: boolean
  /** Failure of a request that the origin may have acted on. */
  readonly failure?: OriginFailure['failure']
}

const relaySuffix = '; relay'
const callPrefix = 'function '
const ran = 'ran'

export function edgeRequestField({ version = '', isForRelay, call }: EdgeRequest): Field {
  if (call !== undefined) return [shieldField, callPrefix + Buffer.from(call).toString('base64')]
  return [shieldField, isForRelay ? version + relaySuffix : version]
}

export function readEdgeRequest(fields: readonly Field[]): EdgeRequest {
  const text = fieldValue(fields, shieldField)
  if (text?.startsWith(callPrefix)) return { call: `${Buffer.from(text.slice(callPrefix.length), 'base64')}` }
  if (text?.endsWith(relaySuffix)) return { version: text.slice(0, -relaySuffix.length), isForRelay: true }
  return { version: text }
}

/** Replaces the field, which an origin or a function may have set. */
export function withShieldReply(
  fields: readonly Field[],
  { version = '', hasRun, failure }: ShieldReply,
): Field[] {
  const others = fields.filter(([name]) => !isNamed(name, shieldField))
  return [...others, [shieldField, failure ?? (hasRun ? ran : version)]]
}

export function readShieldReply(fields: readonly Field[]): ShieldReply {
  const text = fieldValue(fields, shieldField)
  if (wasSent(text)) return { failure: text }
  return text === ran ? { hasRun: true } : { version: text }
}
