// The routes that only the dashboard of `inxt devnet` has. They need no sign-in.
//
//   GET  /devnet               processes, gossip, DNS, visits and events
//   POST /devnet/kill?edge=    kills a running edge
//   POST /devnet/start?edge=   starts a stopped edge

import { Fault } from '../../base/fault.ts'
import { json } from '../../edge/json-response.ts'
import { fieldValue, type IngressRequest, type IngressResponse } from '../../edge/semantics/message.ts'
import {
  type DevnetEdge,
  type DevnetEvent,
  type DevnetOverview,
  devnetSite,
  type Visit,
} from '../overviews/devnet-overview.ts'

export { type DevnetEdge, type DevnetEvent, type DevnetOverview, devnetSite, type Visit }

/** `kill` and `start` ignore an edge in another state, and throw Fault input/invalid for an unknown number. */
export interface DevnetControls {
  overview(): Promise<DevnetOverview>
  kill(edge: number): Promise<void>
  start(edge: number): void
}

/** Returns undefined for other routes. The caller has refused foreign hosts and origins. */
export async function answerForDevnet(
  devnet: DevnetControls,
  { method, fields }: IngressRequest,
  { pathname, searchParams }: URL,
): Promise<IngressResponse | undefined> {
  if (method === 'GET' && pathname === '/devnet') return json(200, await devnet.overview())
  const action = /^\/devnet\/(kill|start)$/.exec(pathname)?.[1] as 'kill' | 'start' | undefined
  if (method !== 'POST' || action === undefined) return undefined
  // Without a sign-in, only this field shows who sent the request.
  if (fieldValue(fields, 'origin') === undefined)
    throw new Fault('access/denied', 'only the dashboard page may kill and start edges')
  await devnet[action](Number(searchParams.get('edge')))
  return json(200, null)
}
