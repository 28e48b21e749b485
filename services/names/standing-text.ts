// The consequences of lagging endpoints for an edge, and the messages about them.

import type { Settings } from '../../config/all-settings.ts'
import { featureSetting } from '../../config/all-settings.ts'
import type { FollowStatus } from '../../registry-contract/io/follow-chain.ts'
import type { Standing } from './lag-watch.ts'

export function namesFrom(settings: Settings, standing: Standing): 'records' | 'disk' | undefined {
  if (!standing.isBehind) return undefined
  return settings['chain.attestedHeaders'] === 'on' &&
    !standing.isIncomplete &&
    !standing.missesEvents &&
    !standing.unattested
    ? 'records'
    : 'disk'
}

/** Deposits have no proofs, so an edge that serves only paying owners cannot tell whom to serve. */
export function leavesDns(settings: Settings, standing: Standing): boolean {
  const needsPayments =
    Boolean(featureSetting(settings, 'payments.credit')) &&
    Boolean(featureSetting(settings, 'payments.prices'))
  return standing.isIncomplete || (standing.isBehind && needsPayments)
}

export function endpointProblem(settings: Settings, standing: Standing): string | undefined {
  if (standing.missesEvents)
    return 'the Ethereum endpoints have omitted events, so DNS does not list this edge until they deliver them'
  const cause = 'the Ethereum endpoints fail or lag behind other edges'
  if (standing.unattested !== undefined) {
    const effect = leavesDns(settings, standing) ? ', so DNS does not list this edge' : ''
    return `${cause}, and ${standing.unattested}${effect}`
  }
  if (standing.isIncomplete)
    return `${cause}, and the P-Grid cannot supply all changes, so DNS does not list this edge`
  if (leavesDns(settings, standing))
    return `${cause}, and payments.credit cannot be checked, so DNS does not list this edge`
  if (namesFrom(settings, standing) === 'records')
    return `${cause}, so names come from the P-Grid, with block headers that other edges attest`
  if (standing.disputedSites !== undefined)
    return `${cause}, so DNS does not list this edge for some sites that have changed according to them`
  return standing.isBehind ? cause : undefined
}

export function stalledProblem({ pace, height, blockAgeMs, endpoint }: FollowStatus): string | undefined {
  if (pace !== 'stalled') return undefined
  return `the newest block at ${endpoint}, ${height}, is ${Math.round(blockAgeMs / 1000)} s old`
}
