// Tells operators where the names of an edge come from while its endpoints lag.

import type { Settings } from '../../config/all-settings.ts'
import type { Standing } from './lag-watch.ts'

export function namesFrom(settings: Settings, standing: Standing): 'records' | 'disk' | undefined {
  if (!standing.isBehind) return undefined
  return settings['chain.attestedHeaders'] === 'on' && !standing.isIncomplete ? 'records' : 'disk'
}

export function endpointProblem(settings: Settings, standing: Standing): string | undefined {
  const cause = 'the Ethereum endpoints fail or lag behind other edges'
  if (standing.isIncomplete)
    return `${cause}, and names or domains are missing, so DNS does not name this edge`
  if (namesFrom(settings, standing) === 'records')
    return `${cause}, so names come from the P-Grid, with block headers that other edges attest`
  return standing.isBehind ? cause : undefined
}
