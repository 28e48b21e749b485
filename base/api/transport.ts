// The routes for clients that reach nothing but an HTTPS port.

import * as v from 'valibot'
import { about } from '../schema.ts'
import { defineRoutes, numberParameter } from './route.ts'

export const transportApi = defineRoutes({
  pinned: {
    method: 'GET',
    path: '/inxt/pinned',
    summary: "Carries TLS with the edge's registered key through a proxy that terminates ordinary TLS.",
    caller: 'anybody',
    rate: { perS: 20, burst: 200 },
    upgrade: 'inxt/1',
  },
  dns: {
    method: 'GET',
    path: '/inxt/dns',
    summary: "Answers a DNS query from the edge's zones, for commands that cannot reach port 53.",
    caller: 'anybody',
    rate: { perS: 100, burst: 1000 },
    query: v.object({
      name: v.pipe(v.string(), v.maxLength(1024)),
      type: about(v.pipe(numberParameter(1, 65_535), v.integer()), 'Number of the record type.'),
    }),
    response: v.object({ message: about(v.string(), 'The DNS response in base64url.') }),
  },
})
