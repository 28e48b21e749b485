// Operations on the keys of programs: those of a team, deploy keys, and Redis passwords.

import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as v from 'valibot'
import { dayMs } from '../../../base/time-units.ts'
import { createDeployKey, listDeployKeys, revokeDeployKey } from '../../../client/keys/deploy-keys.ts'
import { createKey, listKeys, revokeKey } from '../../../client/keys/key-requests.ts'
import { createRedisAccess, revokeRedisAccess } from '../../../client/keys/redis-passwords.ts'
import {
  flag,
  listOf,
  type OperationContext,
  reading,
  site,
  text,
  unconditional,
  whole,
} from './operation.ts'
import { replacement } from './replacement.ts'

const name = text(400)
const scopes = listOf(text(40), 20)
/** An empty list would ask for a limit, which the first deployment of the contracts cannot store. */
const deployScopes = v.pipe(
  scopes,
  v.transform(list => (list.length === 0 ? undefined : list)),
)

const withAddress = v.object({ address: v.string() })
const deployKey = {
  what: () => 'The deploy key',
  current: async (input: { readonly site: string }, request: OperationContext['request']) =>
    (await listDeployKeys({ ...input, ...request }))[0],
}

export const keyOperations = {
  'key.list': reading({
    input: { hasEnded: flag },
    run: (input, { request }) => listKeys({ ...input, ...request }),
  }),
  'key.create': unconditional({
    input: {
      name,
      sites: v.union([v.literal('all'), listOf(name)]),
      domains: v.optional(listOf(name), []),
      scopes,
      days: v.optional(whole(1, 3660)),
    },
    run: ({ days, ...input }, { request }) =>
      createKey({ ...input, ...request, untilAt: days && Date.now() + days * dayMs }),
  }),
  'key.revoke': replacement({
    input: { name },
    shown: v.object({
      account: v.nullable(v.string()),
      madeAt: v.nullable(v.number()),
      scopes: v.array(v.string()),
      // Only the first use counts, or a thief could keep a key by using it.
      usedAt: v.pipe(
        v.nullable(v.number()),
        v.transform(at => at !== null),
      ),
    }),
    what: ({ name }) => `The key ${name}`,
    current: async ({ name }, request) => (await listKeys(request)).keys.find(one => one.name === name),
    run: (input, { request }) => revokeKey({ ...input, ...request }),
  }),
  'deployKey.list': reading({
    input: { site },
    run: (input, { request }) => listDeployKeys({ ...input, ...request }),
  }),
  'deployKey.create': replacement({
    input: { site, scopes: deployScopes, passphrase: v.optional(text(1024), '') },
    ...deployKey,
    shown: v.nullable(withAddress),
    // The visitor gets the text of the key's file, and this machine keeps no copy.
    async run({ passphrase, ...input }, { request }) {
      await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-page-'))
      const file = join(folder.path, 'key.json')
      const made = await createDeployKey({
        ...input,
        ...request,
        file,
        keyPassphrase: async () => passphrase,
      })
      return { ...made, fileText: await readFile(file, 'utf8') }
    },
  }),
  'deployKey.revoke': replacement({
    input: { site },
    ...deployKey,
    shown: withAddress,
    run: (input, { request }) => revokeDeployKey({ ...input, ...request }),
  }),
  'redis.create': unconditional({
    input: { site, tls: flag },
    run: (input, { request }) => createRedisAccess({ ...input, ...request }),
  }),
  'redis.revoke': unconditional({
    input: { site },
    run: (input, { request }) => revokeRedisAccess({ ...input, ...request }),
  }),
}
