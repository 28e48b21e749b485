// Operations on the DNSSEC keys that the team keeps. None uses a key folder, which would be that of this machine.

import * as v from 'valibot'
import { listDomains } from '../../../client/domains/domain-overview.ts'
import { finishMoves } from '../../../client/domains/finish-moves.ts'
import { readRegistrarEntries } from '../../../client/domains/registrar-entries.ts'
import {
  type DomainOutcome,
  signAllDomains,
  unsignAllDomains,
} from '../../../client/domains/sign-all-domains.ts'
import { type SignedDomain, signDomain, unsignDomain } from '../../../client/domains/sign-domain.ts'
import { domain, flag, type OperationContext, text } from './operation.ts'
import { replacement } from './replacement.ts'

type Outcome = DomainOutcome<
  Pick<SignedDomain, 'warnings'> & Partial<Pick<SignedDomain, 'nextSteps' | 'rollover'>>
>

const signedText = ({ rollover = [] }: NonNullable<Outcome['result']>): string =>
  `is signed, and ${rollover.length > 0 ? 'a' : 'no'} key rollover is running.`

/** `state` continues the name of the domain. */
function summaryOf(outcomes: readonly Outcome[], state?: string) {
  return outcomes.map(({ domain, result, error }) => ({
    domain,
    hasFailed: error !== undefined,
    state: error ? 'is not done.' : (state ?? signedText(result!)),
    lines: error
      ? [error.message, error.meaning, error.hint]
      : [...(result?.nextSteps ?? []), ...(result?.warnings ?? [])],
  }))
}

type OfDomain = { readonly domain?: string | undefined }

/** The page shows the DS records of one domain, or the names of all. */
const signing = {
  shown: v.array(v.string()),
  what: ({ domain }: OfDomain) => (domain ? `The DNSSEC key of ${domain}` : 'The list of domains'),
  async current({ domain }: OfDomain, request: OperationContext['request']) {
    if (domain === undefined) return (await listDomains(request)).domains.map(one => one.domain)
    return [...((await readRegistrarEntries({ ...request, domain })).signer?.facts.ds ?? [])]
  },
}

/** Without `domain`, an operation applies to all signed domains. */
export const dnssecOperations = {
  'dns.sign': replacement({
    input: {
      domain: v.optional(domain),
      advance: flag,
      alone: flag,
      newKey: flag,
      server: v.optional(v.pipe(text(64), v.ip('must be an IP address'))),
      roll: v.optional(v.picklist(['zsk', 'ksk'])),
    },
    ...signing,
    async run({ domain, roll: role, server, ...input }, context) {
      const request = { ...context.request, withoutFolder: true }
      const choices = { ...input, ...request, with: server, roll: role && { role } }
      if (domain !== undefined)
        return summaryOf([{ domain, result: await signDomain({ ...choices, domain }) }])
      if (input.alone) return summaryOf(await finishMoves(request), 'has finished its move.')
      return summaryOf(await signAllDomains(choices))
    },
  }),
  'dns.unsign': replacement({
    input: { domain: v.optional(domain) },
    ...signing,
    async run({ domain }, context) {
      const request = { ...context.request, withoutFolder: true }
      const state = 'is not signed now.'
      if (domain === undefined) return summaryOf(await unsignAllDomains(request), state)
      return summaryOf([{ domain, result: await unsignDomain({ ...request, domain }) }], state)
    },
  }),
}
