// Checks the purge key of a request, whose signer needs the right to purge, or the token of a key with that right.

import { LRUCache } from 'lru-cache'
import { Fault, isFault } from '../../base/fault.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { CallerCheck, Permit } from '../../edge/serve-route.ts'
import { type PurgeKey, purgeGenerationKey, readPurgeKey } from '../../registry-contract/signed/purge-key.ts'
import type { Host } from '../host.ts'

/** Checked signatures are kept, because an application sends the same key with each purge. */
const checkedMax = 1000

export function checkPurgeKey(
  host: Pick<Host, 'networkId' | 'access' | 'date'>,
): CallerCheck<'purger', Permit> {
  const { networkId: network, access, date } = host
  const checked = new LRUCache<string, PurgeKey>({ max: checkedMax })
  return {
    caller: 'purger',
    async check({ params, fields }) {
      const name = params['name']!
      const header = fieldValue(fields, 'authorization') ?? ''
      const account = access.accountOfToken(header.replace(/^bearer +/i, ''))
      if (account !== undefined) return { isValid: await access.require(account, 'purge', name) }
      const key = checked.get(`${name} ${header}`) ?? readPurgeKey(header, { network, name })
      const hint = `Create a new one: inxt key purge ${name}`
      const isValid = await access.require(key.signer, 'purge', name).catch(error => {
        if (!isFault(error, 'access/denied') && !isFault(error, 'name/invalid')) throw error
        throw new Fault('access/denied', `the purge key is not valid: ${error.message}`, { hint })
      })
      checked.set(`${name} ${header}`, key)
      if (1000 * key.untilS <= date()) throw new Fault('access/denied', 'the purge key has expired', { hint })
      const isCurrent = await access.watchGeneration(name, key.generation, purgeGenerationKey)
      if (!isCurrent()) throw new Fault('access/denied', 'the owner has revoked the purge key', { hint })
      access.noteExpiry({ kind: 'purge', site: name, untilAt: 1000 * key.untilS })
      return { isValid }
    },
  }
}
