// Adds the TeamRegistry to a deployed network. It needs no power, so no governor has to announce it.

import { AbiCoder } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { constructorTypes } from '../../deployment/parameters.ts'
import type { Artifacts } from './compile.ts'

/** Fault input/invalid if the network has the contract, or cannot have it. */
export function teamRegistryCreation({ contracts, format }: Addresses, artifacts: Artifacts): string {
  if (contracts.TeamRegistry !== undefined)
    throw new Fault('input/invalid', `This network has teams already: ${contracts.TeamRegistry.address}.`, {
      hint: 'Nothing to do.',
    })
  if (format === 1)
    throw new Fault('input/invalid', 'The contracts of the first deployment cannot have teams.', {
      hint: 'Use a network with newer contracts.',
    })
  const values = [contracts.NameRegistry.address]
  const encoded = AbiCoder.defaultAbiCoder().encode(constructorTypes.TeamRegistry, values)
  return artifacts.TeamRegistry.bytecode + encoded.slice(2)
}
