// Recognises the changes that edges up to release 0.5.0 would not show in their answers.

import type { Draft } from '../changes/draft.ts'
import { overrideType } from '../changes/overrides.ts'
import { entriesBeyond } from '../changes/record-sets.ts'

/** Returns the name of the first such write: an override, the NS set of the zone, or the family of an ALIAS. */
export function nameNeedingNewEdges(draft: Draft): string | undefined {
  return draft.writes().find(({ name, type, before = [], after }) => {
    const added = entriesBeyond(after, before)
    if (type === 'ALIAS') return added.some(({ family }) => family !== undefined)
    return added.length > 0 && (type === overrideType || (type === 'NS' && name === '@'))
  })?.name
}
