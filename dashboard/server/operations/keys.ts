// Operations on the keys of programs: those of a team, deploy keys, and Redis passwords.

import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as v from 'valibot'
import { dayMs } from '../../../base/time-units.ts'
import { createDeployKey, listDeployKeys, revokeDeployKey } from '../../../client/keys/deploy-keys.ts'
import { createKey, listKeys, revokeKey } from '../../../client/keys/key-requests.ts'
import { createRedisAccess, revokeRedisAccess } from '../../../client/keys/redis-passwords.ts'
import { flag, listOf, operation, site, text, whole } from './operation.ts'

const name = text(400)
const scopes = listOf(text(40), 20)
/** An empty list would ask for a limit, which the first deployment of the contracts cannot store. */
const deployScopes = v.pipe(
  scopes,
  v.transform(list => (list.length === 0 ? undefined : list)),
)

export const keyOperations = {
  'key.list': operation({
    input: { hasEnded: flag },
    run: (input, { request }) => listKeys({ ...input, ...request }),
  }),
  'key.create': operation({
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
  'key.revoke': operation({
    input: { name },
    run: (input, { request }) => revokeKey({ ...input, ...request }),
  }),
  'deployKey.list': operation({
    input: { site },
    run: (input, { request }) => listDeployKeys({ ...input, ...request }),
  }),
  'deployKey.create': operation({
    input: { site, scopes: deployScopes, passphrase: v.optional(text(1024), '') },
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
  'deployKey.revoke': operation({
    input: { site },
    run: (input, { request }) => revokeDeployKey({ ...input, ...request }),
  }),
  'redis.create': operation({
    input: { site, tls: flag },
    run: (input, { request }) => createRedisAccess({ ...input, ...request }),
  }),
  'redis.revoke': operation({
    input: { site },
    run: (input, { request }) => revokeRedisAccess({ ...input, ...request }),
  }),
}
