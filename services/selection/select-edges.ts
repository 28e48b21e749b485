// Selects the edges for a client, and keeps up to date what that needs.
//
//   handshakes ─► times by area ─► report ◄─► reports of other edges ─► survey
//   query ─► map? ─► plan? ─► area, by the survey? ─► distance from this edge ─► answer
//
// An answer never waits for another edge. Only reports of registered edges count. They affect which edges a client
// gets, never the content of a name (docs/design/steering.md).

import type { EdgeLocation } from '../../base/api/edge.ts'
import { realClock } from '../../base/io/clock.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { EdgeLoad } from '../../resolver/selection/edge-capacity.ts'
import type { EdgeContext } from '../edge-context.ts'
import { createEdgeChooser, type EdgeChooser } from './choose-edges.ts'
import { followSurvey, type Surveyor, type SurveySources } from './follow-survey.ts'
import { type ClientMap, openClientMap } from './io/open-client-map.ts'
import { type LoadExchange, type OpenLoadRequests, type OwnLink, startLoadExchange } from './load-exchange.ts'
import { locationStatus } from './location-status.ts'
import type { Distances } from './rank-edges.ts'

export interface EdgeSelectorOptions extends SurveySources, Distances {
  readonly openRequests: OpenLoadRequests
  /** The selector fills this map with the load of edges. */
  readonly loads: Map<PeerId, EdgeLoad>
  /** Returns the load of this edge since the last call. 1 is the most that it can handle. */
  readonly ownLoad: () => number
  readonly link?: OwnLink
  readonly allowance?: { readonly lead: number } | undefined
}

export interface EdgeSelector extends EdgeChooser, Surveyor, Pick<SurveySources, 'countryDatabase'> {
  /** Returns undefined if the place of this edge makes no difference. */
  location(): EdgeLocation | undefined
  /** Takes a function that adds the answers of another thread to the plan. */
  connect(collectAnswers: () => Promise<void>): void
  readonly map: () => ClientMap
  readonly loads: LoadExchange
}

/** Faults of the client map: config/unreadable, config/invalid. */
export async function openEdgeSelector(
  context: EdgeContext,
  options: EdgeSelectorOptions,
): Promise<EdgeSelector> {
  const { settings, meter } = context
  const { self, serving, countryDatabase } = options
  const { now } = options.clock ?? realClock
  const map = await openClientMap(context)
  const survey = () => surveyor.survey()
  const database = () => countryDatabase(true)
  const chooser = createEdgeChooser({ ...options, settings, meter, map, survey, database, now })
  const surveyor: Surveyor = await followSurvey(context, options, chooser.locate)
  let collectAnswers: (() => Promise<void>) | undefined
  const loads = startLoadExchange(context, {
    ...options,
    plan: chooser.plan,
    nearest: chooser.nearHere,
    costMs: chooser.distanceMs,
    collectAnswers: () => collectAnswers?.(),
  })
  return {
    ...chooser,
    ...surveyor,
    countryDatabase,
    map,
    loads,
    location: () => locationStatus(self, serving(), survey(), chooser),
    connect(given) {
      collectAnswers = given
    },
  }
}
