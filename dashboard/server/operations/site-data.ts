// Operations on the secrets of a site.

import * as v from 'valibot'
import { deleteSecret, listSecrets, setSecrets } from '../../../client/secrets/site-secrets.ts'
import { flag, type OperationContext, reading, site, text, whole } from './operation.ts'
import { replacement } from './replacement.ts'

/** The operations check the exact limits, and name them. */
const word = text(65_535)
const number = whole(0, 1_000_000)
const secret = { site, key: word, isPreview: flag, copies: v.optional(number) }

type OfSecret = { readonly site: string; readonly key: string; readonly isPreview: boolean }

const stored = {
  shown: v.nullable(v.object({ at: v.number() })),
  what: ({ key }: OfSecret) => `The secret ${key}`,
  current: async ({ site, key, isPreview }: OfSecret, request: OperationContext['request']) =>
    (await listSecrets({ ...request, site })).find(one => one.key === key && one.isPreview === isPreview),
}

export const siteDataOperations = {
  'secret.list': reading({
    input: { site },
    run: (input, { request }) => listSecrets({ ...input, ...request }),
  }),
  'secret.set': replacement({
    input: { ...secret, value: word },
    ...stored,
    question: ({ key }) => `${key} exists, and its value cannot be restored. Replace it?`,
    async run({ key, value, ...input }, { request }) {
      // The command drops the last line break of its input too.
      await setSecrets({ ...input, ...request, values: { [key]: value.replace(/\r?\n$/, '') } })
    },
  }),
  'secret.delete': replacement({
    input: secret,
    ...stored,
    run: (input, { request }) => deleteSecret({ ...input, ...request }),
  }),
}
