// What the features add to an HTTP worker.

import type { SiteFunctions } from '../../edge/dependencies.ts'
import type { OtherEdges } from '../../edge/proxy/other-edges.ts'
import * as features from '../../features/workers.ts'
import type { OpenApplication } from '../../services/host.ts'
import type { WorkerContext } from './worker-context.ts'

interface WorkerParts {
  openWorkerApplications?(context: WorkerContext): Promise<OpenApplication>
  openWorkerFunctions?(
    context: WorkerContext,
    sources?: { countryOf(client: string): string | undefined; shieldOf: OtherEdges['shieldOf'] },
  ): Promise<SiteFunctions>
}

export const parts: WorkerParts = features
