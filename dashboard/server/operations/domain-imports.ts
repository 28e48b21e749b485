// Operations that add domains and import their records.
//
// None of them signs a zone. That is a separate step (dnssec.ts), which shows the records for the registrar.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { type AddDomainsRequest, addDomains } from '../../../client/domains/add-domains.ts'
import { importDomain } from '../../../client/domains/import-domain.ts'
import { notableChanges } from '../../../client/domains/read-export.ts'
import type { Upload } from '../../../client/domains/read-upload.ts'
import { digestOf } from '../../../client/operations/shown-plan.ts'
import { zoneUploads } from '../../overviews/zone-uploads.ts'
import { domain, flag, listOf, text, unconditional } from './operation.ts'
import { reviewed } from './replacement.ts'

const { filesMax, bytesMax, nameCharsMax } = zoneUploads
const tooLarge = `must have at most ${bytesMax} bytes`

const bytesIn = (files: readonly { readonly base64: string }[]): number =>
  files.reduce((sum, { base64 }) => sum + Buffer.byteLength(base64, 'base64'), 0)

const file = v.pipe(
  v.strictObject({
    name: text(nameCharsMax),
    base64: v.pipe(
      v.string(),
      v.check(one => !/[^A-Za-z0-9+/=]/.test(one), 'must be base64'),
    ),
  }),
  v.check(one => bytesIn([one]) <= bytesMax, tooLarge),
)

const files = v.pipe(
  listOf(file, filesMax),
  v.check(all => bytesIn(all) <= bytesMax, tooLarge),
)

const choices = {
  proxied: v.optional(v.picklist(['origin', 'origin-http', 'direct'])),
  dropMx: flag,
  dryRun: flag,
}

function uploadOf({ name, base64 }: v.InferOutput<typeof file>): Upload {
  return { file: name, content: Buffer.from(base64, 'base64') }
}

async function addUnsigned(request: AddDomainsRequest) {
  const { domains, site } = await addDomains({ ...request, unsigned: true })
  return { domains: domains.map(({ steps: _, ...outcome }) => outcome), site }
}

export const domainImportOperations = {
  'domain.add': unconditional({
    input: { domain },
    async run(input, { request }) {
      const { domains, site } = await addUnsigned({ ...request, domains: [input] })
      const added = domains[0]!
      const { error } = added
      if (error !== undefined) throw new Fault(error.code, error.message, error)
      return { ...added, site }
    },
  }),
  /** A domain that has other records already fails, and is left as it is. */
  'domain.addFiles': unconditional({
    input: { files, ...choices },
    run: ({ files, ...input }, { request }) =>
      addUnsigned({ ...input, ...request, domains: files.map(uploadOf) }),
  }),
  'domain.import': reviewed({
    input: { domain, file, ...choices },
    refusal: 'The records have changed since the review.',
    async run({ file, ...input }, { request }, onPlan) {
      const { difference, warnings, ...notes } = await importDomain({
        ...input,
        ...request,
        ...uploadOf(file),
        unsigned: true,
        // The result has these warnings too.
        onWarning: () => {},
        onPlan: plan => onPlan(plan.difference),
      })
      for (const text of [...warnings, ...notableChanges(notes)]) request.onWarning(text)
      return { difference, digest: digestOf(difference) }
    },
  }),
}
