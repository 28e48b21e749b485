// Operations on the secrets of a site.

import * as v from 'valibot'
import { requireYes } from '../../../client/operations/signed-request.ts'
import { deleteSecret, listSecrets, setSecrets } from '../../../client/secrets/site-secrets.ts'
import { flag, operation, site, text, whole } from './operation.ts'

/** The operations check the exact limits, and name them. */
const word = text(65_535)
const number = whole(0, 1_000_000)
const secret = { site, key: word, isPreview: flag, copies: v.optional(number) }

export const siteDataOperations = {
  'secret.list': operation({
    input: { site },
    run: (input, { request }) => listSecrets({ ...input, ...request }),
  }),
  'secret.set': operation({
    input: { ...secret, value: word, isNew: flag },
    async run({ key, value, isNew, ...input }, { request }) {
      const present = isNew ? await listSecrets({ ...input, ...request }) : []
      if (present.some(one => one.key === key && one.isPreview === input.isPreview))
        await requireYes(request, `${key} exists, and its value cannot be restored. Replace it?`)
      // The command drops the last line break of its input too.
      await setSecrets({ ...input, ...request, values: { [key]: value.replace(/\r?\n$/, '') } })
    },
  }),
  'secret.delete': operation({
    input: secret,
    run: (input, { request }) => deleteSecret({ ...input, ...request }),
  }),
}
