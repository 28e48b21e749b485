// The dashboard's operations on the application of a site.

import * as v from 'valibot'
import { reading, site, unconditional, whole } from '../../dashboard/server/operations/operation.ts'
import { replacement } from '../../dashboard/server/operations/replacement.ts'
import { controlApplication } from './client/order-services.ts'
import { readApplication } from './client/read-application.ts'
import { scaleApplication } from './client/scale-application.ts'

const number = whole(0, 1_000_000)

export const operations = {
  'app.status': reading({
    input: { site },
    run: (input, { request }) => readApplication(request.network, input.site),
  }),
  'app.restart': unconditional({
    input: { site },
    run: (input, { request }) => controlApplication({ ...input, ...request, action: 'restart' }),
  }),
  'app.scale': replacement({
    input: { site, count: number },
    shown: v.object({ count: number }),
    what: ({ site }) => `The number of machines of ${site}`,
    current: ({ site }, { network }) => readApplication(network, site),
    run: (input, { request }) => scaleApplication({ ...input, ...request }),
  }),
}
