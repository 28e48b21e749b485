// Reads how often the owner of a name has revoked its Redis passwords or its purge keys.

import { Fault } from '../../base/fault.ts'
import { setTextCall, textRecordsAt } from '../../registry-contract/io/text-records.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { parseGeneration } from '../../registry-contract/signed/access-rules.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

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

/** Returns the call that revokes all keys which the record `key` counts. Faults as above. */
export async function nextGeneration(
  chain: Pick<OpenChain, 'rpc' | 'addresses'>,
  name: string,
  key: string,
): Promise<{ readonly generation: number; readonly call: Call }> {
  const generation = (await readGeneration(chain, name, key)) + 1
  return { generation, call: setTextCall(chain.addresses, name, key, `${generation}`) }
}
