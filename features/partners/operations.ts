// Operations on the partners of a private network.

import * as v from 'valibot'
import { domain, flag, listOf, operation, text, whole } from '../../dashboard/server/operations/operation.ts'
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

export const operations = {
  'partner.list': operation({ input: {}, run: (_, { request }) => listPartners(request) }),
  'partner.invite': operation({
    input: quota.entries,
    run: (input, { request }) => invitePartner({ ...input, ...request }),
  }),
  'partner.add': operation({
    input: {
      partner: text(4096),
      domains: listOf(domain, 100),
      allDomains: flag,
      webhook: v.optional(text(2048)),
    },
    run: (input, { request }) => addPartner({ ...input, ...request }),
  }),
  'partner.quota': operation({
    input: { partner, ...quota.entries, ifQuota: v.optional(quota) },
    run: (input, { request }) => setPartnerQuota({ ...input, ...request }),
  }),
  'partner.take': operation({
    input: { partner, discard: flag },
    run: (input, { request }) => takeFromPartner({ ...input, ...request }),
  }),
  'partner.remove': operation({
    input: { partner },
    run: (input, { request }) => removePartner({ ...input, ...request }),
  }),
}
