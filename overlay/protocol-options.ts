// The options of the overlay protocols, taken from the settings of an edge; options without a setting keep their
// defaults. The edge and the simulator both use these functions, so they run with the same values.

import { type CoordinatesTuning, wideTuning as wideCoordinates } from './coordinates/coordinates-options.ts'
import { type MembershipTuning, wideTuning as wideMembership } from './membership/membership-options.ts'
import { type QueryTuning, wideQueries } from './pgrid/queries/query-context.ts'
import { type StructureTuning, wideGridTuning } from './pgrid/structure/structure-options.ts'

type SettingName =
  | `membership.${'probeIntervalMs' | 'probeTimeoutMs' | 'indirectChecks' | 'suspicionAlpha' | 'suspicionBeta'}`
  | `membership.${'awarenessMax' | 'syncIntervalMs' | 'joinRetryMs' | 'membersMax'}`
  | 'coordinates.samplesPerFit'
  | `pgrid.${'replicas' | 'partitionRecordsMax' | 'exchangeIntervalMs' | 'idleExchangeIntervalMs'}`
  | `pgrid.${'answerTimeoutMs' | 'deadPartitionMs' | 'balanceIntervalMs'}`
  | `pgrid.${'lookupTimeoutMs' | 'antiEntropyIntervalMs' | 'popularityIntervalMs'}`

export type OverlaySettings = { readonly [Name in SettingName]: number }

export function membershipTuning(settings: OverlaySettings): MembershipTuning {
  return {
    ...wideMembership,
    probeIntervalMs: settings['membership.probeIntervalMs'],
    probeTimeoutMs: settings['membership.probeTimeoutMs'],
    helpersMax: settings['membership.indirectChecks'],
    suspicionAlpha: settings['membership.suspicionAlpha'],
    suspicionBeta: settings['membership.suspicionBeta'],
    awarenessMax: settings['membership.awarenessMax'],
    syncIntervalMs: settings['membership.syncIntervalMs'],
    joinRetryMs: settings['membership.joinRetryMs'],
    membersMax: settings['membership.membersMax'],
  }
}

export function coordinatesTuning(settings: OverlaySettings): CoordinatesTuning {
  return { ...wideCoordinates, samplesPerFit: settings['coordinates.samplesPerFit'] }
}

export function structureTuning(settings: OverlaySettings): StructureTuning {
  return {
    ...wideGridTuning,
    nMin: settings['pgrid.replicas'],
    deltaMax: settings['pgrid.partitionRecordsMax'],
    exchangeIntervalMs: settings['pgrid.exchangeIntervalMs'],
    idleExchangeIntervalMs: settings['pgrid.idleExchangeIntervalMs'],
    answerTimeoutMs: settings['pgrid.answerTimeoutMs'],
    deadPartitionMs: settings['pgrid.deadPartitionMs'],
    balanceIntervalMs: settings['pgrid.balanceIntervalMs'],
  }
}

export function queryTuning(settings: OverlaySettings): QueryTuning {
  return {
    ...wideQueries,
    lookupMs: settings['pgrid.lookupTimeoutMs'],
    compareIntervalMs: settings['pgrid.antiEntropyIntervalMs'],
    popularityIntervalMs: settings['pgrid.popularityIntervalMs'],
  }
}
