// Executes a call of a contract on this machine, on proved state, so that no endpoint can choose its result.
//
// Anybody can deploy a resolver contract, and an EVM in JavaScript is slow. So a call has little gas, the costly
// precompiled contracts are missing, and all calls together run only one short slice in each turn of the event loop.

import { setImmediate } from 'node:timers/promises'
import { createCustomCommon, Hardfork, Mainnet } from '@ethereumjs/common'
import { createAddressFromBigInt, createAddressFromString } from '@ethereumjs/util'
import { createVM, type VM } from '@ethereumjs/vm'
import { fromHex, toHex } from '../../../base/bytes.ts'
import type { BlockHeader } from '../../proofs/block-header.ts'
import type { CallResult, ContractCall } from '../offchain-lookup.ts'
import { type ProvedState, Unprovable } from '../proved-state.ts'

type Block = NonNullable<Parameters<VM['evm']['runCall']>[0]['block']>

const gasMax = 2_000_000n
/** A caller keeps 1/64 of its gas (EIP-150), and may turn the lack of gas in an inner call into any result. */
const usedGasMax = (gasMax * 3n) / 4n

function unprovable(what: string): never {
  throw new Unprovable(what)
}

/** All except ecrecover, SHA-256, RIPEMD-160 and identity. */
const customPrecompiles = [...Array.from({ length: 13 }, (_, i) => 5 + i), 0x100].map(number => ({
  address: createAddressFromBigInt(BigInt(number)),
  function: () => unprovable('uses costly cryptography'),
}))

let lastSlice = Promise.resolve()
const nextSlice = (): Promise<void> => (lastSlice = lastSlice.then(() => setImmediate()))

let jumps = 0
const jumpsPerSlice = 100
/** Every loop passes this instruction. */
const customOpcodes = [
  {
    opcode: 0x5b,
    opcodeName: 'JUMPDEST',
    baseFee: 1,
    logicFunction: () => (++jumps % jumpsPerSlice === 0 ? nextSlice() : undefined),
  },
]

/** Throws Unprovable, and the Faults of the state's requests. */
export async function provedCall(
  state: ProvedState,
  block: BlockHeader,
  chainId: number,
  { to, data }: ContractCall,
): Promise<CallResult> {
  const { evm } = await createVM({
    common: createCustomCommon({ chainId }, Mainnet, { hardfork: Hardfork.Osaka }),
    stateManager: state,
    evmOpts: { customPrecompiles, customOpcodes },
  })
  Object.assign(evm, { blockchain: { getBlock: () => unprovable('reads the hash of an earlier block') } })
  evm.events!.on('beforeMessage', (_, done) => void nextSlice().then(() => done!()))
  const known = { number: BigInt(block.number), timestamp: BigInt(block.minedAt / 1000) }
  const header = new Proxy(known, {
    get: (_, field: keyof typeof known) => known[field] ?? unprovable(`reads ${field} of the block`),
  })
  await state.checkpoint()
  const { execResult } = await evm.runCall({
    block: { header } as Block,
    to: createAddressFromString(to),
    data: fromHex(data)!,
    gasLimit: gasMax,
  })
  await state.revert()
  if (execResult.executionGasUsed > usedGasMax) throw new Unprovable(`needs more than ${usedGasMax} gas`)
  return { isReverted: execResult.exceptionError !== undefined, data: `0x${toHex(execResult.returnValue)}` }
}
