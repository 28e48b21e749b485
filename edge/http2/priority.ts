// The priority of a response (RFC 9218), from the client's signals or from the content type.

import { memoized } from '../semantics/memoized.ts'

export interface Priority {
  /** From 0, the most urgent, to 7. */
  readonly urgency: number
  /** Whether the response takes turns with others of its urgency. */
  readonly isIncremental: boolean
}

/** The meaning of a missing Priority field (§4). */
export const defaultPriority: Priority = { urgency: 3, isIncremental: false }
export const neutralPriority: Priority = { urgency: 3, isIncremental: true }
/** Overrides the client: Firefox ranks server-sent events like `fetch`, so they would wait behind its data. */
export const eventPriority: Priority = { urgency: 0, isIncremental: true }

/** Parses a Priority field or the value of PRIORITY_UPDATE. Unknown and invalid members are ignored (§4). */
export const parsePriority = memoized((text): Priority => {
  const members = text.split(',', 16).map(member => member.split(';', 1)[0]!.trim())
  const urgency = members.findLast(member => /^u=[0-7]$/.test(member))
  const incremental = members.findLast(member => /^i(=\?[01])?$/.test(member)) ?? 'i=?0'
  return { urgency: Number(urgency?.[2] ?? 3), isIncremental: incremental !== 'i=?0' }
})

/**
 * Reads the dependency and weight of RFC 7540 §6.3. Chromium chains its streams by exclusive dependencies, and spreads
 * the eight urgencies evenly over the weights. The weights of other clients have no common scale.
 */
export function priorityOfDependency(payload: Uint8Array): Priority | undefined {
  if (!(payload[0]! & 0x80)) return undefined
  return { urgency: 7 - Math.round((payload[4]! * 7) / 255), isIncremental: false }
}

export const priorityOfType = memoized((type): Priority => {
  if (/^text\/event-stream/i.test(type)) return eventPriority
  if (/^text\/html/i.test(type)) return { urgency: 0, isIncremental: true }
  if (/^(text\/css|font\/)/i.test(type)) return { urgency: 1, isIncremental: false }
  if (/^(text|application)\/javascript/i.test(type)) return { urgency: 2, isIncremental: false }
  if (/^(image|audio|video)\//i.test(type)) return { urgency: 4, isIncremental: true }
  return neutralPriority
})
