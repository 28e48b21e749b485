// Replaces the EdgePayments of a deployed network. Accounts and stakes stay in their permanent contracts. The new
// contract pays nothing until the governor has moved the power to collect, and never a period that the old one paid.

import { AbiCoder, encodeBytes32String, Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { edgePaymentCalls, powerCalls } from '../../deployment/contract-functions.ts'
import { constructorTypes } from '../../deployment/parameters.ts'
import { PaymentContracts } from '../../payments/io/read-payments.ts'
import { createViewCaller } from '../contract-call.ts'
import type { Rpc } from '../json-rpc.ts'
import type { Receipt, Wallet } from '../wallet/wallet.ts'
import type { Artifacts } from './compile.ts'
import { createdBy } from './deploy-contracts.ts'

/** Returns the creation code of the successor. Fault `input/invalid` while an earlier replacement is pending. */
export async function successorCreation(
  { rpc, addresses }: { readonly rpc: Rpc; readonly addresses: Addresses },
  wallet: Wallet,
  artifacts: Artifacts,
): Promise<string> {
  const contracts = new PaymentContracts({ rpc, addresses })
  const { accounts, payments } = contracts
  const callView = createViewCaller(wallet)
  const collector = encodeBytes32String('collector')
  const [isCollector] = await callView(accounts, new Interface(powerCalls), 'holds', collector, payments)
  // A successor waits only for its direct predecessor to stop.
  if (!isCollector || (contracts.hasTerms && !(await contracts.isOpen())))
    throw new Fault(
      'input/invalid',
      `The payment contract ${payments} does not collect yet, so it cannot be replaced.`,
      {
        hint: '`inxt powers show` lists the announced changes of the power "collector".',
      },
    )
  const [burnedBips] = await callView(payments, new Interface(edgePaymentCalls), 'burnedBips')
  const { EdgeRegistry, NameRegistry } = addresses.contracts
  const values = [
    accounts,
    EdgeRegistry.address,
    NameRegistry.address,
    payments,
    await contracts.periodS(),
    burnedBips,
  ]
  return (
    artifacts.EdgePayments.bytecode +
    AbiCoder.defaultAbiCoder().encode(constructorTypes.EdgePayments, values).slice(2)
  )
}

/** Returns the addresses with the successor that this transaction created. */
export async function withSuccessor(
  { rpc, addresses }: { readonly rpc: Rpc; readonly addresses: Addresses },
  creation: string,
  receipt: Receipt,
): Promise<Addresses> {
  const EdgePayments = await createdBy(rpc, creation, receipt)
  const { voucherContract } = new PaymentContracts({ rpc, addresses })
  const contracts = { ...addresses.contracts, EdgePayments }
  return { ...addresses, paymentFormat: 2, ...(voucherContract && { voucherContract }), contracts }
}
