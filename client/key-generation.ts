// Reads how often the owner of a name has revoked its Redis passwords or its purge keys.

import { Fault } from '../base/fault.ts'
import { textRecordsAt } from '../registry-contract/io/text-records.ts'
import { parseGeneration } from '../registry-contract/signed/access-rules.ts'
import type { OpenChain } from './wallet/chain-access.ts'

/** `key` names the text record. Faults: config/invalid, and those of the chain. */
export async function readGeneration(
  { rpc, addresses }: Pick<OpenChain, 'rpc' | 'addresses'>,
  name: string,
  key: string,
): Promise<number> {
  const generation = parseGeneration(await textRecordsAt(rpc, addresses).read(name, key))
  if (Number.isFinite(generation)) return generation
  throw new Fault('config/invalid', `the text record ${key} of ${name} is not a number`, {
    hint: 'Set it to a number that is higher than every earlier one.',
  })
}
