// The dashboard's operations on the application of a site.

import * as v from 'valibot'
import { operation, site, whole } from '../../dashboard/server/operations/operation.ts'
import { controlApplication } from './client/order-services.ts'
import { readApplication } from './client/read-application.ts'
import { scaleApplication } from './client/scale-application.ts'

const number = whole(0, 1_000_000)

export const operations = {
  'app.status': operation({
    input: { site },
    run: (input, { request }) => readApplication(request.network, input.site),
  }),
  'app.restart': operation({
    input: { site },
    run: (input, { request }) => controlApplication({ ...input, ...request, action: 'restart' }),
  }),
  'app.scale': operation({
    input: { site, count: number, ifCount: v.optional(number) },
    run: (input, { request }) => scaleApplication({ ...input, ...request }),
  }),
}
