// Operations on the DNSSEC keys that the team keeps. None uses a key folder, which would be that of this machine.

import * as v from 'valibot'
import { finishMoves } from '../../../client/domains/finish-moves.ts'
import {
  type DomainOutcome,
  signAllDomains,
  unsignAllDomains,
} from '../../../client/domains/sign-all-domains.ts'
import { signDomain, unsignDomain } from '../../../client/domains/sign-domain.ts'
import { domain, flag, operation, text } from './operation.ts'

type Outcome = DomainOutcome<{ readonly warnings: readonly string[]; readonly nextSteps?: readonly string[] }>

function summaryOf(outcomes: readonly Outcome[]) {
  return outcomes.map(({ domain, result, error }) => ({
    domain,
    hasFailed: error !== undefined,
    lines: error
      ? [error.message, error.meaning, error.hint]
      : [...(result?.nextSteps ?? []), ...(result?.warnings ?? [])],
  }))
}

/** Without `domain`, an operation applies to all signed domains. */
export const dnssecOperations = {
  'dns.sign': operation({
    input: {
      domain: v.optional(domain),
      advance: flag,
      alone: flag,
      newKey: flag,
      with: v.optional(v.pipe(text(64), v.ip('must be an IP address'))),
      roll: v.optional(v.picklist(['zsk', 'ksk'])),
    },
    async run({ domain, roll: role, ...input }, context) {
      const request = { ...context.request, withoutFolder: true }
      const choices = { ...input, ...request, roll: role && { role } }
      if (domain !== undefined)
        return summaryOf([{ domain, result: await signDomain({ ...choices, domain }) }])
      return summaryOf(await (input.alone ? finishMoves(request) : signAllDomains(choices)))
    },
  }),
  'dns.unsign': operation({
    input: { domain: v.optional(domain) },
    async run({ domain }, context) {
      const request = { ...context.request, withoutFolder: true }
      if (domain === undefined) return summaryOf(await unsignAllDomains(request))
      return summaryOf([{ domain, result: await unsignDomain({ ...request, domain }) }])
    },
  }),
}
