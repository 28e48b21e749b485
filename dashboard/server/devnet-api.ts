// The routes that only the dashboard of `inxt devnet` has. They need no sign-in.
//
//   GET  /devnet                           processes, gossip, DNS, experiments, visits and events
//   POST /devnet/kill?edge=                kills a running edge
//   POST /devnet/start?edge=               starts a stopped edge
//   POST /devnet/begin?experiment=&edge=   begins an experiment; without `edge`, on the most suitable one
//   POST /devnet/undo?experiment=          undoes an experiment

import { Fault } from '../../base/fault.ts'
import { json } from '../../edge/json-response.ts'
import { fieldValue, type IngressRequest, type IngressResponse } from '../../edge/semantics/message.ts'
import {
  type DevnetEdge,
  type DevnetEvent,
  type DevnetExperiment,
  type DevnetOverview,
  devnetSite,
  type ExperimentName,
  experimentNames,
  type Visit,
} from '../overviews/devnet-overview.ts'

export {
  type DevnetEdge,
  type DevnetEvent,
  type DevnetExperiment,
  type DevnetOverview,
  devnetSite,
  type ExperimentName,
  experimentNames,
  type Visit,
}

/** A repeated action is ignored. An unknown edge, or an experiment with an obstacle, is a Fault input/invalid. */
export interface DevnetControls {
  overview(): Promise<DevnetOverview>
  kill(edge: number): Promise<void>
  start(edge: number): void
  begin(experiment: ExperimentName, edge: number | undefined): Promise<void>
  undo(experiment: ExperimentName): void
}

/** Returns undefined for other routes. The caller has refused foreign hosts and origins. */
export async function answerForDevnet(
  devnet: DevnetControls,
  { method, fields }: IngressRequest,
  { pathname, searchParams }: URL,
): Promise<IngressResponse | undefined> {
  if (method === 'GET' && pathname === '/devnet') return json(200, await devnet.overview())
  const action = /^\/devnet\/(kill|start|begin|undo)$/.exec(pathname)?.[1]
  if (method !== 'POST' || action === undefined) return undefined
  // Without a sign-in, only this field shows who sent the request.
  if (fieldValue(fields, 'origin') === undefined)
    throw new Fault('access/denied', 'only the dashboard page may act on the edges of a devnet')
  const edge = Number(searchParams.get('edge'))
  if (action === 'kill' || action === 'start') await devnet[action](edge)
  else if (action === 'undo') devnet.undo(experimentIn(searchParams))
  else await devnet.begin(experimentIn(searchParams), searchParams.has('edge') ? edge : undefined)
  return json(200, null)
}

function experimentIn(query: URLSearchParams): ExperimentName {
  const name = experimentNames.find(name => name === query.get('experiment'))
  if (name !== undefined) return name
  throw new Fault('input/invalid', `the experiment must be one of ${experimentNames.join(', ')}`)
}
