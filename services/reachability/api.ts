// The route at which a server learns its public address, and which of its ports an edge can reach.

import * as v from 'valibot'
import { defineRoutes, numberParameter, type ResponseOf } from '../../base/api/route.ts'
import { about } from '../../base/schema.ts'

const portList = v.optional(
  v.pipe(
    v.string(),
    v.transform(text => text.split(',').filter(Boolean)),
    v.array(v.pipe(numberParameter(1, 65_535), v.integer())),
    v.maxLength(4),
  ),
  '',
)

export const reachabilityApi = defineRoutes({
  ports: {
    method: 'GET',
    path: '/inxt/ports',
    summary: 'Tests whether the edge can reach ports of the caller. It contacts no other address.',
    caller: 'anybody',
    query: v.object({
      tcp: about(portList, 'TCP ports, separated by commas.'),
      dns: about(portList, 'UDP ports of a name server, separated by commas.'),
    }),
    response: v.object({
      address: about(v.string(), 'The address that sent the request.'),
      tcp: v.record(v.string(), v.boolean()),
      dns: v.record(v.string(), v.boolean()),
    }),
  },
})

export type PortsResponse = ResponseOf<typeof reachabilityApi.ports>
