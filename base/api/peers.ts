// The routes that edges use with each other.

import * as v from 'valibot'
import { about, type Infer, nonNegative } from '../schema.ts'
import { defineRoutes, type ResponseOf } from './route.ts'

/** Maximum blocks per request. */
export const listedMax = 256

const root = v.pipe(v.string(), v.regex(/^b[a-z2-7]{7,200}$/))
const label = v.pipe(v.string(), v.regex(/^[a-z0-9_-]{1,63}$/))
const copy = v.object({ root, site: about(v.optional(label), 'A site to which the version belongs.') })
export type Copy = Infer<typeof copy>

const withKey = { caller: 'anybody', needsKey: true, rate: { perS: 2, burst: 20 } } as const

export const peerApi = defineRoutes({
  blocks: {
    method: 'POST',
    path: '/inxt/blocks',
    summary: 'Returns the listed blocks that the edge stores, up to a few megabytes. It fetches none.',
    caller: 'anybody',
    isForTeam: true,
    bytesMax: 32 * 1024,
    body: v.object({ cids: v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(listedMax)) }),
    response: 'application/vnd.ipld.car; version=1',
  },
  copies: {
    method: 'GET',
    path: '/inxt/copies',
    summary: 'Lists the live and kept versions, previews and zones that the edge stores completely.',
    ...withKey,
    response: v.object({ copies: v.array(copy) }),
  },
  storeCopies: {
    method: 'POST',
    path: '/inxt/copies',
    summary:
      'Asks the edge to store versions, as it does for their visitors: if a name refers to them, and there is space.',
    ...withKey,
    bytesMax: 64 * 1024,
    body: v.object({ roots: v.pipe(v.array(root), v.maxLength(listedMax)) }),
    response: v.object({}),
  },
  unsharedValues: {
    method: 'GET',
    path: '/inxt/copies/values',
    summary: 'Lists some sites whose secrets or stored values the edge has not yet given to another one.',
    ...withKey,
    response: v.object({ sites: v.pipe(v.array(label), v.maxLength(listedMax)) }),
  },
  unsharedZones: {
    method: 'GET',
    path: '/inxt/copies/zones',
    summary: 'Lists some domains of a private network whose records or keys no other edge has.',
    ...withKey,
    response: v.object({ count: v.number(), domains: v.pipe(v.array(v.string()), v.maxLength(listedMax)) }),
  },
  supply: {
    method: 'GET',
    path: '/inxt/supply',
    summary:
      'Opens a connection over which an edge behind a router supplies blocks. Their hashes are checked.',
    caller: 'anybody',
    upgrade: 'inxt-supply',
  },
  load: {
    method: 'GET',
    path: '/inxt/load',
    summary: 'Returns the load of the edge. Reports of traffic travel over the channel between edges.',
    caller: 'anybody',
    response: v.object({
      load: about(nonNegative, '1 if the edge is fully loaded.'),
      traffic: about(nonNegative, 'How many times per second DNS answers list the edge.'),
      trafficMax: about(v.nullable(nonNegative), 'Null while the edge sets no limit.'),
      priceMs: nonNegative,
      penaltyMs: nonNegative,
    }),
  },
})

export type LoadResponse = ResponseOf<typeof peerApi.load>
