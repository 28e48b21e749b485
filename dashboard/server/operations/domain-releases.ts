// Operations that release all domains, and undo releases.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { addDomains } from '../../../client/domains/add-domains.ts'
import { releaseAllDomains } from '../../../client/domains/release-domains.ts'
import { domain, flag, operation, whole } from './operation.ts'

export const domainReleaseOperations = {
  /** `count` is the number of domains that the page has shown. */
  'domain.releaseAll': operation({
    input: { count: whole(1, 2 ** 31 - 1), dropMx: flag },
    run: ({ count, dropMx }, { request }) =>
      releaseAllDomains({
        ...request,
        dropMx,
        async onPlan(domains) {
          if (domains.length !== count)
            throw new Fault('input/declined', 'The list of domains has changed. Nothing was released.')
        },
      }),
  }),
  'domain.restore': operation({
    input: { domain: v.optional(domain) },
    async run(input, { request }) {
      const named = input.domain === undefined ? undefined : [input]
      const { domains } = await addDomains({ ...request, domains: named, released: true, unsigned: true })
      for (const { domain, warnings } of domains)
        for (const text of warnings) request.onWarning(`${domain}: ${text}`)
      const { domain: failed, error } = domains.find(one => one.error !== undefined) ?? {}
      if (error !== undefined) throw new Fault(error.code, `${failed}: ${error.message}`, error)
      return { restored: domains.length }
    },
  }),
}
