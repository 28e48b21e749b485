// The recovery key is the seed of a partnership, written as an identity of age (https://c2sp.org/age). It thus decrypts
// the backups, proves the owner to the host, and verifies what the host returns (docs/design/backups.md).

import { hash } from 'node:crypto'
import { bech32 } from '@scure/base'
import { Fault } from '../../../base/fault.ts'

/** Lists the accounts that have asked for a key. */
export const holdersItem = (seed: string) => `holders ${hash('sha256', seed).slice(0, 16)}` as const
/** Lists the holders who are no longer administrators, for commands that read only the data folder. */
export const formerHoldersItem = 'former holders'

const prefix = 'age-secret-key-'

export function recoveryKeyOf(seed: string): string {
  return bech32.encode(prefix, bech32.toWords(Buffer.from(seed, 'hex'))).toUpperCase()
}

/** Finds the keys in a text, and returns their seeds. Fault input/invalid, which does not quote the text. */
export function seedsIn(text: string): string[] {
  const keys = new Set(text.toLowerCase().match(new RegExp(`${prefix}1[a-z0-9]{58}`, 'g')))
  const seeds = [...keys].flatMap(key => {
    const decoded = bech32.decodeUnsafe(key)
    const bytes = decoded && bech32.fromWordsUnsafe(decoded.words)
    return bytes ? Buffer.from(bytes).toString('hex') : []
  })
  if (seeds.length > 0) return seeds
  throw new Fault('input/invalid', 'the recovery key is incomplete or mistyped', {
    hint: 'It begins with AGE-SECRET-KEY-1, and has 74 characters.',
  })
}
