// Reads a name from the registry contract at one block. No follower is needed, and expired names are returned, too.

import { Interface } from 'ethers/abi'
import { onFirstUse } from '../../base/memoize.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { firstRegistryCalls, registryCalls } from '../deployment/contract-functions.ts'
import { childNode, requireLabel } from '../names/label.ts'
import type { NameRecord } from '../proofs/storage-layout.ts'
import { createViewCaller } from './contract-call.ts'
import { type Reader, zeroAddress } from './wallet/contract-reader.ts'

const present = onFirstUse(() => new Interface(registryCalls))
const first = onFirstUse(() => new Interface(firstRegistryCalls))
const tenures = onFirstUse(
  () => new Interface(['function tenure(bytes32 node) view returns (address, uint16)']),
)
const counts = onFirstUse(() => new Interface(['function balanceOf(address who) view returns (uint256)']))

/** Functions of the NameRegistry of this deployment. */
export function registryInterface({ format }: Pick<Addresses, 'format'>): Interface {
  return format === 1 ? first() : present()
}

/** Returns the record at any age. Faults: `name/invalid`, `chain/mismatch`, `chain/unreachable`. */
export async function readName(
  reader: Pick<Reader, 'read'>,
  addresses: Addresses,
  label: string,
  block?: number,
): Promise<NameRecord> {
  const node = childNode(addresses.suffixNode, requireLabel(label))
  const { address } = addresses.contracts.NameRegistry
  const found = await createViewCaller(reader, block)(address, registryInterface(addresses), 'record', node)
  const values = found.toArray().map(value => String(value).toLowerCase())
  if (addresses.format === 1) values.splice(2, 0, zeroAddress)
  const [owner, delegate, zoneDelegate, expiresAt, sequence, contenthash, zonehash] = values
  return {
    node,
    owner: owner!,
    delegate: delegate!,
    zoneDelegate: zoneDelegate!,
    expiresAt: Number(expiresAt) * 1000,
    sequence: Number(sequence),
    contenthash: contenthash!,
    zonehash: zonehash!,
  }
}

/** Counts an account's names, also expired ones. The first deployment lacks this view. Faults of the chain. */
export async function readNameCount(
  reader: Pick<Reader, 'read'>,
  { contracts }: Addresses,
  owner: string,
): Promise<number> {
  return Number(
    (await createViewCaller(reader)(contracts.NameRegistry.address, counts(), 'balanceOf', owner))[0],
  )
}

/** Returns how many owners a name has had. The first deployment lacks this view. Faults of the chain. */
export async function readTenure(
  reader: Pick<Reader, 'read'>,
  { contracts }: Addresses,
  node: string,
): Promise<number> {
  return Number(
    (await createViewCaller(reader)(contracts.NameRegistry.address, tenures(), 'tenure', node))[1],
  )
}
