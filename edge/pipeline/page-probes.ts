// Ends the probe of a page before it reaches the site. Its sender only wants to know whether a proxy answers instead.

import { probeField } from '../../base/api/edge.ts'
import type { IngressStep } from '../request-context.ts'
import { emptyResponse, fieldValue, type IngressRequest, type IngressResponse } from '../semantics/message.ts'

/** Caches neither store this status by default nor take it for a failure of the server. */
const probeStatus = 412

function probeNumberOf({ target, fields }: IngressRequest): string | undefined {
  return target === '/' ? fieldValue(fields, probeField)?.match(/^\d{1,16}$/)?.[0] : undefined
}

export function isProbeResponse({ status, sizeBytes, fields }: IngressResponse): boolean {
  return status === probeStatus && sizeBytes === 0 && fieldValue(fields, probeField) !== undefined
}

export function pageProbes(): IngressStep {
  return (context, next) => {
    const number = probeNumberOf(context.request)
    if (number === undefined) return next(context)
    // Visitors must never get this response, even from an nginx that is told to ignore Cache-Control.
    return emptyResponse(probeStatus, [
      [probeField, number],
      ['Cache-Control', 'no-store'],
      ['Vary', '*'],
      ['X-Accel-Expires', '0'],
    ])
  }
}
