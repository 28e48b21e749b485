// Operations on a site: its traffic.

import { readStatistics, statisticsDaysMax } from '../../../client/site-statistics.ts'
import { flag, listOf, operation, site, whole } from './operation.ts'

export const siteOperations = {
  'site.statistics': operation({
    input: { sites: listOf(site), days: whole(1, statisticsDaysMax), details: flag },
    run: (input, { request }) => readStatistics({ ...input, ...request }),
  }),
}
