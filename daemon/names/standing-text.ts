// What follows for an edge while its endpoints lag, and what its operator is told.

import type { Settings } from '../../config/all-settings.ts'
import type { Standing } from './lag-watch.ts'

export function namesFrom(settings: Settings, standing: Standing): 'records' | 'disk' | undefined {
  if (!standing.isBehind) return undefined
  return settings['chain.attestedHeaders'] === 'on' && !standing.isIncomplete ? 'records' : 'disk'
}

/** Deposits have no proofs, so an edge that serves only paying owners cannot tell whom to serve. */
export function leavesDns(settings: Settings, standing: Standing): boolean {
  const needsPayments = settings['payments.credit'] !== '' && settings['payments.prices'] !== ''
  return standing.isIncomplete || (standing.isBehind && needsPayments)
}

export function endpointProblem(settings: Settings, standing: Standing): string | undefined {
  const cause = 'the Ethereum endpoints fail or lag behind other edges'
  if (standing.isIncomplete)
    return `${cause}, and names or domains are missing, so DNS does not list this edge`
  if (leavesDns(settings, standing))
    return `${cause}, and payments.credit cannot be checked, so DNS does not list this edge`
  if (namesFrom(settings, standing) === 'records')
    return `${cause}, so names come from the P-Grid, with block headers that other edges attest`
  return standing.isBehind ? cause : undefined
}
