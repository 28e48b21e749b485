// Ended requests for tests.

import type { EndedRequest } from '../../edge/request-log.ts'
import { emptyResponse, emptyTrace } from '../../edge/semantics/message.ts'

export function endedRequest({
  target = '/',
  status = 200,
  address = '192.0.2.1',
  begunAt = 0,
} = {}): EndedRequest {
  return {
    request: { method: 'GET', target, fields: [['Host', 'Shop.inxt']] },
    client: { address, isSecure: false },
    response: emptyResponse(status, []),
    status,
    trace: emptyTrace(),
    begunAt,
    answeredAt: undefined,
  }
}
