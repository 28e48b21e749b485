// Operations on the partners of a private network.

import * as v from 'valibot'
import {
  domain,
  flag,
  listOf,
  type OperationContext,
  reading,
  text,
  unconditional,
  whole,
} from '../../dashboard/server/operations/operation.ts'
import { replacement } from '../../dashboard/server/operations/replacement.ts'
import {
  addPartner,
  invitePartner,
  listPartners,
  removePartner,
  setPartnerQuota,
  takeFromPartner,
} from './client/partners.ts'

const size = whole(0, Number.MAX_SAFE_INTEGER)
const quota = v.object({ diskBytes: size, trafficBytes: size })
const partner = text(253)
const copies = v.array(v.object({ kind: v.string(), name: v.string(), state: v.string() }))

/** Compares only the names of the matching copies, because the others change by themselves. */
const namesOf = (matches: (copy: v.InferOutput<typeof copies>[number]) => boolean) =>
  v.pipe(
    copies,
    v.transform(all => all.filter(matches).map(({ name }) => name)),
  )

const partnership = {
  what: () => 'The partnership',
  current: async (input: { readonly partner: string }, request: OperationContext['request']) =>
    (await listPartners(request)).find(({ id }) => id === input.partner),
}

export const operations = {
  'partner.list': reading({ input: {}, run: (_, { request }) => listPartners(request) }),
  'partner.invite': unconditional({
    input: quota.entries,
    run: (input, { request }) => invitePartner({ ...input, ...request }),
  }),
  'partner.add': replacement({
    input: {
      partner: text(4096),
      domains: listOf(domain, 100),
      allDomains: flag,
      webhook: v.optional(text(2048)),
    },
    ...partnership,
    shown: v.nullable(
      v.object({
        hasAllDomains: v.optional(v.boolean()),
        copies: namesOf(({ kind, state }) => kind === 'zone' && state !== 'excluded'),
      }),
    ),
    run: (input, { request }) => addPartner({ ...input, ...request }),
  }),
  'partner.quota': replacement({
    input: { partner, ...quota.entries },
    ...partnership,
    shown: v.object({ quota: v.optional(quota) }),
    run: (input, { request }) => setPartnerQuota({ ...input, ...request }),
  }),
  'partner.take': replacement({
    input: { partner, discard: flag },
    ...partnership,
    shown: v.object({ copies: namesOf(({ state }) => state === 'newer') }),
    run: (input, { request }) => takeFromPartner({ ...input, ...request }),
  }),
  'partner.remove': replacement({
    input: { partner },
    ...partnership,
    // An invitation has no name until a team uses it.
    shown: v.object({ name: v.string() }),
    run: (input, { request }) => removePartner({ ...input, ...request }),
  }),
}
