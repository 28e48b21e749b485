// Changes the records of a domain, and reports the difference and the mistakes that the change brings.

import { Draft, differenceLines } from '../../resolver/changes/draft.ts'
import { impliedNames, showsClaimedSite } from '../../resolver/changes/implied-records.ts'
import { entriesBeyond } from '../../resolver/changes/record-sets.ts'
import type { TargetHealth } from '../../services/health/api/health.ts'
import type { DomainSession } from './domain-session.ts'
import type { ChangeResult, Edit } from './remote-zone.ts'
import { aliasWarnings, movedAliasWarnings, siteAliasWarnings, zoneWarnings } from './zone-warnings.ts'

export interface RecordChange {
  readonly domain: string
  /** Id of the change in the history. Null after a dry run, or if nothing changed. */
  readonly change: string | null
  /** Lines of a zone file that begin with + or -. */
  readonly difference: readonly string[]
  /** Addresses of the edges that stored the change. */
  readonly confirmed: readonly string[]
  /** Edges that did not confirm. An edge that was down fetches the change when it is back. */
  readonly unconfirmed: readonly string[]
  readonly warnings: readonly string[]
  /** Present if a health check was set: its first results. It is empty if no edge has begun to check. */
  readonly health?: readonly TargetHealth[]
}

/** Returns the mistakes that a draft introduces. */
async function newMistakes({ domain, network }: DomainSession, draft: Draft): Promise<string[]> {
  const mistakesIn = (zone: Draft): Set<string> => {
    const implied = impliedNames.filter(name => showsClaimedSite(zone, name))
    return new Set(zoneWarnings(domain, zone.recordSets(), implied))
  }
  const written = draft.writes().map(({ name, type, after, before = after }) => ({
    name,
    type,
    entries: entriesBeyond(after, before),
  }))
  const fresh = mistakesIn(draft).difference(mistakesIn(new Draft(draft.log)))
  return [
    ...fresh,
    ...movedAliasWarnings(domain, draft.log.recordSets(), draft.recordSets()),
    ...siteAliasWarnings(domain, written, network.suffix),
    ...(await aliasWarnings(domain, written)),
  ]
}

export async function changeZone(session: DomainSession, note: string, edit: Edit): Promise<RecordChange> {
  const { zone, domain } = session
  let last: Draft | undefined
  const result = await zone.change(await session.author(), note, draft => {
    last = draft
    return edit(draft)
  })
  return recordChangeOf(domain, result, await newMistakes(session, last!))
}

/** Returns what `changeZone` would do, and changes nothing. */
export async function tryChange(session: DomainSession, edit: Edit): Promise<RecordChange> {
  const { zone, domain } = session
  const draft = await zone.draft(edit)
  draft.requireValid()
  const warnings = await newMistakes(session, draft)
  const difference = differenceLines(draft.writes())
  return { domain, change: null, difference, confirmed: [], unconfirmed: [], warnings }
}

export function recordChangeOf(
  domain: string,
  result: ChangeResult,
  mistakes: readonly string[] = [],
): RecordChange {
  const { change, confirmed, unconfirmed } = result
  const difference = differenceLines(change?.writes ?? [])
  const warnings = [...mistakes, ...unconfirmedWarnings(result)]
  return { domain, change: change?.id ?? null, difference, confirmed, unconfirmed, warnings }
}

export function unconfirmedWarnings({ unconfirmed, warnings = [] }: ChangeResult): string[] {
  if (unconfirmed.length === 0) return [...warnings]
  return [
    ...warnings,
    `These edges did not confirm the change: ${unconfirmed.join(', ')}. ` +
      'An edge that is down gets it when it is back.',
  ]
}
