// Operations on a domain and its records.

import * as v from 'valibot'
import {
  addRecord,
  type ChangeRequest,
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
import { detailDaysMax } from '../../../services/usage/api/usage.ts'
import { domainReleaseOperations } from './domain-releases.ts'
import { domain, flag, type OperationContext, operation, shown, site, text, whole } from './operation.ts'

const data = text(65_535)
const record = { domain, name: text(1024), type: text(32), data, dryRun: flag }

/** A dialog stays open to show the warnings that it has received. */
function withWarnings(change: RecordChange, { request }: OperationContext): RecordChange {
  for (const warning of change.warnings) request.onWarning(warning)
  return change
}

/** A change is made only with the digest that its dry run has returned. */
async function reviewed<Input extends { readonly shown?: string | undefined }>(
  change: (request: NoInfer<Input> & Omit<ChangeRequest, 'domain'>) => Promise<RecordChange>,
  input: Input,
  context: OperationContext,
) {
  const onDifference = (lines: readonly string[]): void =>
    requireShown(input.shown, lines, 'The records have changed since the review.')
  const made = withWarnings(await change({ ...input, ...context.request, onDifference }), context)
  return { ...made, digest: digestOf(made.difference) }
}

export const domainOperations = {
  'domain.list': operation({
    input: {},
    run: (_, { request }) => listDomains(request),
  }),
  'domain.registrar': operation({
    input: { domain },
    run: (input, { request }) => readRegistrarEntries({ ...input, ...request }),
  }),
  'domain.queries': operation({
    input: { domain, days: whole(1, detailDaysMax) },
    run: (input, { request }) => readDomainQueries({ ...input, ...request }),
  }),
  'domain.claim': operation({
    input: { domain, site },
    run: (input, { request }) => claimDomain({ ...input, ...request }),
  }),
  'domain.release': operation({
    input: { domain, dropMx: flag },
    run: (input, { request }) => releaseDomain({ ...input, ...request }),
  }),
  ...domainReleaseOperations,
  'dns.list': operation({
    input: { domain },
    run: (input, { request }) => listRecords({ ...input, ...request }),
  }),
  'dns.export': operation({
    input: { domain },
    run: (input, { request }) => exportRecords({ ...input, ...request }),
  }),
  'dns.history': operation({
    input: { domain, count: v.optional(whole(1, 1000), 20) },
    run: (input, { request }) => listRecordChanges({ ...input, ...request }),
  }),
  'dns.add': operation({
    input: {
      ...record,
      ttlS: v.optional(whole(0, 2 ** 31 - 1)),
      weight: v.optional(whole(0, 9999)),
      check: v.optional(text(1024)),
      isBackup: flag,
      near: v.optional(text(64)),
      family: v.optional(v.picklist([4, 6])),
      insteadOf: v.optional(data),
      replaces: flag,
      dropMx: flag,
      shown: v.optional(shown),
    },
    run: (input, context) => reviewed(input.replaces ? setRecord : addRecord, input, context),
  }),
  'dns.remove': operation({
    input: { ...record, dropMx: flag },
    run: async (input, context) =>
      withWarnings(await removeRecord({ ...input, ...context.request }), context),
  }),
  'dns.undo': operation({
    input: { domain, change: text(64), dryRun: flag, dropMx: flag, shown: v.optional(shown) },
    run: (input, context) => reviewed(undoRecordChange, input, context),
  }),
}
