// The counts, the query log and the devices of the local resolver, and their routes.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'

export const dayCounts = v.object({
  day: v.string(),
  queries: v.number(),
  blocked: v.number(),
  failed: v.number(),
})

export const stepMs = 600_000
export const stepsPerDay = 144
export const stepCounts = v.object({
  at: about(v.number(), 'The start of the ten minutes.'),
  queries: v.number(),
  blocked: v.number(),
  failed: v.optional(v.number()),
})

const counted = v.object({ name: v.string(), count: v.number() })
const label = about(v.string(), 'The name that the user gave the client, if any.')
const deviceName = about(v.string(), 'The name in local records, a DHCP lease or the router, if any.')

const device = v.object({
  addresses: v.array(v.string()),
  name: deviceName,
  hardware: about(v.string(), 'The MAC address, if the device is in the network of the resolver.'),
  label,
  lastAt: about(v.nullable(v.number()), 'The time of its last query, or null if that was before the start.'),
})

export type Device = Infer<typeof device>

const loggedQuery = v.object({
  at: v.number(),
  name: v.string(),
  type: v.string(),
  client: v.string(),
  rcode: v.string(),
  security: v.string(),
  source: v.string(),
  tookMs: v.number(),
})

export const statistics = v.object({
  queries: v.number(),
  cached: v.number(),
  blocked: v.number(),
  failed: v.number(),
  stale: v.number(),
  secure: v.number(),
  perSecond: v.array(v.number()),
  topBlocked: v.array(v.object({ name: v.string(), list: v.string(), count: v.number() })),
  log: v.array(loggedQuery),
})

export const historyRoutes = defineRoutes({
  history: {
    method: 'GET',
    path: '/history',
    summary:
      'Returns the counts of each day and of the last 24 hours, and the most frequent names and clients.',
    caller: 'anybody',
    query: v.object({ days: v.optional(numberParameter(1, 90), '1') }),
    response: v.object({
      days: v.array(dayCounts),
      steps: v.array(stepCounts),
      allowed: v.array(counted),
      blocked: v.array(counted),
      clients: v.array(v.object({ ...counted.entries, label, device: v.optional(deviceName) })),
    }),
  },
  queries: {
    method: 'GET',
    path: '/queries',
    summary: 'Searches the query log for a part of a name or a client.',
    caller: 'anybody',
    query: v.object({
      search: v.optional(v.pipe(v.string(), v.trim(), v.maxLength(255)), ''),
      only: v.optional(v.picklist(['all', 'blocked', 'failed']), 'all'),
      before: v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER)),
    }),
    response: v.object({
      queries: v.array(
        v.object({ ...loggedQuery.entries, id: v.number(), label, device: v.optional(deviceName) }),
      ),
      hasMore: v.boolean(),
    }),
  },
  devices: {
    method: 'GET',
    path: '/devices',
    summary: 'Returns the devices that have sent queries while the query log included clients.',
    caller: 'anybody',
    response: v.object({
      devices: v.array(device),
      problems: about(v.array(v.string()), 'The reasons why files of leases are not used.'),
    }),
  },
})
