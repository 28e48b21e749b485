// What a feature adds to the local resolver of a network.

import type { EdgeEndpoint } from '../base/io/edge-client.ts'
import type { Log } from '../base/io/log.ts'
import * as features from '../features/resolver.ts'
import type { SiteServices } from './registry-answers.ts'

interface ResolverPart {
  /** `nearEdges` returns the nearest first. */
  siteServices(nearEdges: () => readonly EdgeEndpoint[]): SiteServices
  /** Runs beside the resolver until that stops. */
  start(edges: () => readonly EdgeEndpoint[], log: Log): Promise<AsyncDisposable>
}

export const resolverPart = Object.values<ResolverPart>(features).at(0)
