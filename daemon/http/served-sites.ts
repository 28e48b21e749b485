// The version that each name is served with, in a table, because a look-up in the registry costs several microseconds.
//
// A change of the registry empties the table. An entry also ends with the term of its name, and after a second if it
// stands in for an unreachable version: nothing announces that the store has completed a version.

import type { ServedVersion, ServedVersions } from '../../content/replication/served-versions.ts'
import type { Sites } from '../../edge/dependencies.ts'
import { detachedString } from '../../edge/semantics/detached-string.ts'

interface Name {
  readonly label: string
  readonly owner: string
  readonly expiresAt: number
}

export interface SiteSources {
  /** Returns undefined for a name that is not registered or has expired. */
  readonly name: (label: string) => Name | undefined
  readonly versions: Pick<ServedVersions, 'find'>
  readonly isDenied: (label: string) => boolean
  readonly isUnpaid: (name: Name) => boolean
  /** Calls `action` when names, their versions or the unpaid sites have changed. */
  readonly onChange: (action: () => void) => void
  /** Returns the system time in ms. */
  readonly now: () => number
}

const sitesMax = 50_000
const staleMs = 1000
/** `versions` keeps the history of the names that it is asked for, so it must be asked now and then. */
const lifeMs = 60_000

export function createSiteTable(sources: SiteSources): Sites['find'] {
  const known = new Map<
    string,
    { readonly site: ServedVersion; readonly from: number; readonly until: number }
  >()
  sources.onChange(() => known.clear())
  return label => {
    const now = sources.now()
    const before = known.get(label)
    if (before !== undefined && before.from <= now && now < before.until && !sources.isDenied(label))
      return before.site
    const name = sources.name(label)
    if (name === undefined) return 'unknown'
    if (sources.isDenied(label)) return 'denied'
    const site = sources.versions.find(label)
    if (site === undefined) return 'empty'
    if (sources.isUnpaid(name)) return 'unpaid'
    if (known.size >= sitesMax) known.clear()
    const until = Math.min(name.expiresAt, now + (site.unreachable === undefined ? lifeMs : staleMs))
    known.set(detachedString(label), { site, from: now, until })
    return site
  }
}
