// Operations that release all domains, and undo releases.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { addDomains } from '../../../client/domains/add-domains.ts'
import { listDomains } from '../../../client/domains/domain-overview.ts'
import { releaseAllDomains } from '../../../client/domains/release-domains.ts'
import { domain, flag, unconditional } from './operation.ts'
import { replacement } from './replacement.ts'

export const domainReleaseOperations = {
  'domain.releaseAll': replacement({
    input: { dropMx: flag },
    shown: v.array(v.object({ domain })),
    what: () => 'The list of domains',
    current: async (_, request) => (await listDomains(request)).domains.filter(one => one.mayChange),
    run: (input, { request }) => releaseAllDomains({ ...input, ...request }),
  }),
  'domain.restore': unconditional({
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
