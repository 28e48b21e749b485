// Checks the purge key of a request: its signer must own the name, or be its deploy key with the scope `purge`.

import { LRUCache } from 'lru-cache'
import { Fault } from '../../base/fault.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { CallerCheck } from '../../edge/serve-route.ts'
import { type PurgeKey, purgeGenerationKey, readPurgeKey } from '../../registry-contract/signed/purge-key.ts'
import type { Host } from '../host.ts'

/** Checked signatures are kept, because an application sends the same key with each purge. */
const checkedMax = 1000

export function checkPurgeKey(
  host: Pick<Host, 'networkId' | 'access' | 'date'>,
): CallerCheck<'purger', void> {
  const { networkId: network, access, date } = host
  const checked = new LRUCache<string, PurgeKey>({ max: checkedMax })
  return {
    caller: 'purger',
    async check({ params, fields }) {
      const name = params['name']!
      const header = fieldValue(fields, 'authorization') ?? ''
      const key = checked.get(`${name} ${header}`) ?? readPurgeKey(header, { network, name })
      const refuse = (what: string, hint = `Make a new one: inxt purge-key ${name}`): never => {
        throw new Fault('access/denied', what, { hint })
      }
      if (!(await access.watchScope(name, key.signer, 'purge'))())
        refuse(
          `the purge key is neither from the owner of ${name} nor from a deploy key with the scope "purge"`,
          `Use the wallet that owns the name, or: inxt deploy-key new ${name} --scope purge`,
        )
      checked.set(`${name} ${header}`, key)
      if (1000 * key.untilS <= date()) refuse('the purge key has expired')
      if (!(await access.watchGeneration(name, key.generation, purgeGenerationKey))())
        refuse('the owner has revoked the purge key')
    },
  }
}
