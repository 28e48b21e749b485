// Operations on what a site stores and runs: secrets, values, its application and its services.

import * as v from 'valibot'
import { fromUtf8, utf8 } from '../../../base/bytes.ts'
import { listServices, removeService } from '../../../client/discovery/registered-services.ts'
import { digestOf, requireShown } from '../../../client/operations/shown-plan.ts'
import { requireYes } from '../../../client/operations/signed-request.ts'
import { deleteSecret, listSecrets, setSecrets } from '../../../client/secrets/site-secrets.ts'
import { listedKeysMax } from '../../../features/stores/api/values.ts'
import {
  deleteValue,
  getValue,
  homeEdge,
  listValues,
  withAccess,
} from '../../../features/stores/client/site-data.ts'
import { SiteValues } from '../../../features/stores/client/site-values.ts'
import { valueDigest } from '../../../features/stores/service/site-keys.ts'
import { flag, operation, site, text, whole } from './operation.ts'

/** The operations check the exact limits, and name them. */
const word = text(65_535)
const number = whole(0, 1_000_000)
const secret = { site, key: word, isPreview: flag, copies: v.optional(number) }

/** Larger values are for `inxt kv put`. */
const editedLengthMax = 2 * 1024 * 1024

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
  'value.list': operation({
    input: {
      site,
      prefix: v.optional(word),
      after: v.optional(word),
      limit: v.optional(whole(1, listedKeysMax)),
    },
    run: (input, { request }) => listValues({ ...input, ...request }),
  }),
  'home.get': operation({
    input: { site },
    run: (input, { request }) => homeEdge({ ...input, ...request }),
  }),
  'home.set': operation({
    input: { site, edge: word },
    run: (input, { request }) => homeEdge({ ...input, ...request }),
  }),
  'value.get': operation({
    input: { site, key: word },
    async run(input, { request }) {
      const bytes = Buffer.from(await getValue({ ...input, ...request }))
      return {
        text: fromUtf8(bytes) ?? null,
        base64: bytes.toString('base64'),
        digest: digestOf(bytes.toString('base64')),
      }
    },
  }),
  'value.put': operation({
    input: { site, key: word, value: text(editedLengthMax), shown: v.optional(text(64)) },
    run: ({ site, key, value, shown }, { request }) =>
      withAccess({ site, ...request }, async access => {
        const values = new SiteValues(access)
        const stored = shown === undefined ? undefined : await values.get(key)
        if (stored)
          requireShown(
            shown,
            stored.toString('base64'),
            `${key} has changed since it was opened.`,
            'Open it again.',
          )
        else if ((await values.list({ prefix: key, after: '', countMax: 1 })).keys[0]?.key === key)
          await requireYes(request, `${key} has a value, which cannot be restored. Replace it?`)
        await values.put(key, utf8(value), valueDigest(stored))
      }),
  }),
  'value.delete': operation({
    input: { site, key: word },
    run: (input, { request }) => deleteValue({ ...input, ...request }),
  }),
  'service.list': operation({
    input: { site },
    needs: 'owner',
    run: (input, { request }) => listServices({ network: request.network, under: input.site }),
  }),
  'service.remove': operation({
    input: { name: word, under: text(253), type: v.optional(text(253)), host: v.optional(text(64)) },
    needs: 'local',
    run: (input, { request }) => removeService({ ...input, ...request }),
  }),
}
