// Operations on a domain and its records.

import * as v from 'valibot'
import {
  addRecord,
  removeRecord,
  setRecord,
  undoRecordChange,
} from '../../../client/domains/change-records.ts'
import type { RecordChange } from '../../../client/domains/change-zone.ts'
import { claimDomain } from '../../../client/domains/claim-domain.ts'
import { listDomains } from '../../../client/domains/domain-overview.ts'
import { readDomainQueries } from '../../../client/domains/domain-queries.ts'
import { exportRecords, listRecordChanges, listRecords } from '../../../client/domains/read-records.ts'
import { readRegistrarEntries } from '../../../client/domains/registrar-entries.ts'
import { releaseDomain } from '../../../client/domains/release-domains.ts'
import { digestOf, requireShown } from '../../../client/operations/shown-plan.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { detailDaysMax } from '../../../services/usage/api/usage.ts'
import { domainReleaseOperations } from './domain-releases.ts'
import { domain, flag, type OperationContext, reading, site, text, whole } from './operation.ts'
import { replacement, reviewed } from './replacement.ts'

const data = text(65_535)
const record = { domain, name: text(1024), type: text(32), data }
const recordsChanged = 'The records have changed since the review.'

/** A dialog stays open to show the warnings that it has received. */
function withWarnings(change: RecordChange, { request }: OperationContext): RecordChange {
  for (const warning of change.warnings) request.onWarning(warning)
  return change
}

function withDigest(change: RecordChange, context: OperationContext) {
  return { ...withWarnings(change, context), digest: digestOf(change.difference) }
}

const withSites = v.object({ sites: v.array(v.string()) })

async function findDomain({ domain }: { readonly domain: string }, request: OperationContext['request']) {
  const wanted = requireDomain(domain)
  return (await listDomains(request)).domains.find(one => one.domain === wanted)
}

const recordSettings = v.object({
  ttlS: v.number(),
  ...v.entriesFromList(['weight', 'family'], v.optional(v.number())),
  ...v.entriesFromList(['check', 'near'], v.optional(v.string())),
  isBackup: v.optional(v.boolean()),
})

async function findRecord(
  { domain, name, type, data }: Readonly<Record<keyof typeof record, string>>,
  request: OperationContext['request'],
) {
  const { records, implied } = await listRecords({ ...request, domain, name })
  return [...records, ...implied].find(one => one.type === type && one.data === data)
}

export const domainOperations = {
  'domain.list': reading({
    input: {},
    run: (_, { request }) => listDomains(request),
  }),
  'domain.registrar': reading({
    input: { domain },
    run: (input, { request }) => readRegistrarEntries({ ...input, ...request }),
  }),
  'domain.queries': reading({
    input: { domain, days: whole(1, detailDaysMax) },
    run: (input, { request }) => readDomainQueries({ ...input, ...request }),
  }),
  'domain.claim': replacement({
    input: { domain, site },
    shown: v.nullable(withSites),
    what: ({ domain }) => domain,
    async current(input, request) {
      const found = await findDomain(input, request)
      return found?.sites.some(other => other !== input.site) ? found : undefined
    },
    question: ({ domain, site }) => `${domain} shows another site. Connect it to ${site}?`,
    run: (input, { request }) => claimDomain({ ...input, ...request }),
  }),
  'domain.release': replacement({
    input: { domain, dropMx: flag },
    shown: withSites,
    what: ({ domain }) => domain,
    current: findDomain,
    run: (input, { request }) => releaseDomain({ ...input, ...request }),
  }),
  ...domainReleaseOperations,
  'dns.list': reading({
    input: { domain },
    run: (input, { request }) => listRecords({ ...input, ...request }),
  }),
  'dns.export': reading({
    input: { domain },
    run: (input, { request }) => exportRecords({ ...input, ...request }),
  }),
  'dns.history': reading({
    input: { domain, count: v.optional(whole(1, 1000), 20) },
    run: (input, { request }) => listRecordChanges({ ...input, ...request }),
  }),
  'dns.add': reviewed({
    input: {
      ...record,
      ttlS: v.optional(whole(0, 2 ** 31 - 1)),
      weight: v.optional(whole(0, 9999)),
      check: v.optional(text(1024)),
      isBackup: flag,
      near: v.optional(text(64)),
      family: v.optional(v.picklist([4, 6])),
      insteadOf: v.optional(data),
      /** The record `insteadOf` as the form has shown it. */
      edited: v.optional(recordSettings),
      replaces: flag,
      dropMx: flag,
      dryRun: flag,
    },
    refusal: recordsChanged,
    async run({ edited, ...input }, context, onDifference) {
      const present = edited && (await findRecord({ ...input, data: input.insteadOf ?? '' }, context.request))
      if (present !== undefined)
        requireShown(
          digestOf(edited),
          v.parse(recordSettings, present),
          'The record has changed since the page showed it.',
        )
      const change = input.replaces ? setRecord : addRecord
      return withDigest(await change({ ...input, ...context.request, onDifference }), context)
    },
  }),
  'dns.remove': replacement({
    input: { ...record, dropMx: flag },
    shown: recordSettings,
    what: ({ name, type }) => `The record ${name} ${type}`,
    current: findRecord,
    run: async (input, context) =>
      withWarnings(await removeRecord({ ...input, ...context.request }), context),
  }),
  'dns.undo': reviewed({
    input: { domain, change: text(64), dryRun: flag, dropMx: flag },
    refusal: recordsChanged,
    run: async (input, context, onDifference) =>
      withDigest(await undoRecordChange({ ...input, ...context.request, onDifference }), context),
  }),
}
