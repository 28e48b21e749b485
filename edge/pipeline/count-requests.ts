// Counts requests, and responses by status class. Counters for each status and path would let clients create any number
// of counters.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Meter } from '../../base/meter.ts'
import type { IngressStep } from '../request-context.ts'
import type { IngressResponse } from '../semantics/message.ts'

export function countRequests(meter: Meter): IngressStep {
  return (context, next) => {
    meter.count('http.requests')
    return andThen(next(context), response => {
      countAnswer(meter, response)
      return response
    })
  }
}

function countAnswer(meter: Meter, { status }: IngressResponse): void {
  meter.count(countOf[Math.floor(status / 100)] ?? 'http.answers.odd')
}

const countOf = [0, 1, 2, 3, 4, 5].map(hundreds => `http.answers.${hundreds}xx`)
