// Checks that a wallet may change a name. The contracts would reject the call too, but with a less helpful error.

import { Fault } from '../base/fault.ts'
import { readName } from '../registry-contract/io/read-name.ts'
import type { OpenChain } from './wallet/chain-access.ts'

/** Faults: input/invalid for a name without an owner, name/taken. */
export async function requireOwner(
  { reader, addresses }: Pick<OpenChain, 'reader' | 'addresses'>,
  name: string,
  wallet: string,
): Promise<void> {
  const { owner, expiresAt } = await readName(reader, addresses, name)
  const meaning = 'Only the owner of the name can do this.'
  if ((await reader.now()) * 1000 >= expiresAt) {
    const [what, hint] =
      expiresAt === 0
        ? ['is not registered', `Check the spelling, or register it: inxt name register ${name}`]
        : ['has no owner now', `Its term has ended. Renew it: inxt name renew ${name}`]
    throw new Fault('input/invalid', `the name ${name} ${what}`, { meaning, hint })
  }
  if (owner === wallet.toLowerCase()) return
  throw new Fault('name/taken', `${name} belongs to ${owner}; the wallet is ${wallet}`, {
    meaning,
    hint: 'Use the wallet of the owner.',
  })
}
