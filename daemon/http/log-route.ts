// GET /inxt/logs/<name>: what the functions of a site printed at this edge, for the owner of the site.

import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { GrantCheck } from '../../services/access/check-grant.ts'
import type { FunctionLogResponse } from '../../services/publish/api/publisher.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'

export interface LogRouteOptions {
  readonly functionLog: (site: string, after: number) => FunctionLogResponse['lines']
}

export function createLogRoute({ functionLog }: LogRouteOptions, granted: GrantCheck): Routes {
  return serve(publisherApi.logs, granted, ({ params, query }) => ({
    lines: functionLog(params.name, query.after),
  }))
}
