// The path at which an edge asks an origin whether it answers. Any path but a start page might run an action.

import type { Redirect } from './redirects.ts'

/** Returns the path to which a rule sends the start page of the site, or undefined if it does not apply there. */
export function startPageOf({ pattern: { before, star, after }, query, to }: Redirect): string | undefined {
  const matchesStart = before.length + after.length + query.length === 0 && !star?.prefix && !star?.suffix
  return matchesStart ? to.map(({ text }) => text).join('') || '/' : undefined
}
