// Describes problems of an owner's zone, with the action that its owner or the operator can take.
//
// The reason for a refused version takes precedence over the age of the served one, because solving the first solves
// the second.

import type { Refusal } from '../dnssec/validate-publication.ts'
import type { ZoneStatus } from './zone-entry.ts'
import type { ZoneFreshness } from './zone-freshness.ts'

/** Returns undefined if there is no problem. */
export function zoneProblem({ label, serial, endsAt, freshness, refused }: ZoneStatus): string | undefined {
  if (refused !== undefined) {
    const instead = serial === undefined ? 'no zone is served' : `serial ${serial} stays in use`
    const reason = `${refused.refusal}: ${refused.why}`
    return `a new version was refused (${reason}), ${instead}: ${remedies[refused.refusal](label)}`
  }
  if (freshness === 'fresh') return undefined
  const ends = endsAt === undefined ? '' : new Date(endsAt).toISOString()
  return ages[freshness](ends, label)
}

const again = (label: string): string => `run \`inxt domain zone keep\` for ${label}`

const remedies: Readonly<Record<Refusal, (label: string) => string>> = {
  missing: label => `publish it again with \`inxt domain zone publish FILE ${label}\``,
  broken: label =>
    `\`inxt domain zone check\` lists the errors; then run \`inxt domain zone publish FILE ${label}\``,
  expired: again,
  early: () => 'compare the clocks of this edge and of the machine that signed the zone',
  older: label => `${again(label)} to publish a later serial`,
  foreign: label => `claim the domain for ${label}, or publish the zone under its own name`,
  'too slow': () => 'use fewer records or addresses; the edge retries at growing intervals',
  'too large': () => 'use fewer records or addresses, or raise zones.bytesMax and zones.totalBytesMax',
}

const ages: Readonly<Record<Exclude<ZoneFreshness, 'fresh'>, (endsAt: string, label: string) => string>> = {
  warning: (endsAt, label) => `its signatures expire at ${endsAt}: ${again(label)}`,
  alarm: (endsAt, label) => `its signatures expire very soon, at ${endsAt}: ${again(label)}`,
  expired: (endsAt, label) =>
    `its signatures expired at ${endsAt}, so validating resolvers reject it: ${again(label)}`,
  early: () =>
    'its signatures are not valid yet: compare the clocks of this edge and of the machine that signed the zone',
}
