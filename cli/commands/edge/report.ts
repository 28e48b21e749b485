// `inxt edge report`: takes the stake of an edge that signed wrong data, and pays the wallet its reward.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { requireCurrentFormat } from '../../../registry-contract/deployment/contract-addresses.ts'
import { edgeCalls, slashCalls } from '../../../registry-contract/deployment/contract-functions.ts'
import { createViewCaller } from '../../../registry-contract/io/contract-call.ts'
import { confirmContracts } from '../../../registry-contract/io/deployment/confirm-contracts.ts'
import { estimateCommit, guessGas } from '../../../registry-contract/io/wallet/fees.ts'
import {
  type Evidence,
  evidenceBytesMax,
  readEvidence,
} from '../../../registry-contract/proofs/evidence-file.ts'
import { evidencePart } from '../../../registry-contract/proofs/served-block-statement.ts'
import { confirmExpenses, type SpendingOptions } from '../../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { printJson, resultTerminal } from '../../terminal.ts'

const policy = new Interface(slashCalls)
const registry = new Interface(edgeCalls)
/** Typical gas for collecting a reward, which cannot be estimated before there is one. */
const collectGas = 80_000

export async function edgeReport(file: string, options: AccountOptions & SpendingOptions): Promise<void> {
  const evidence = readEvidence(await readTextFile(file, evidenceBytesMax), file)
  await using chain = await openChainFor(options)
  const { contracts, chainId } = chain.addresses
  requireCurrentFormat(chain.addresses, 'reports of fraud')
  if (evidence.chainId !== chainId || evidence.policy !== contracts.SlashPolicy.address) {
    throw new Fault('input/invalid', `${file} is evidence for another network.`, {
      hint: 'Specify the network with --network.',
    })
  }
  await confirmContracts(chain.rpc, chain.addresses, ['EdgeRegistry', 'SlashPolicy'])
  const wallet = await chain.openWallet()
  const report = { to: contracts.SlashPolicy.address, data: reportData(evidence) }
  const collect = { to: contracts.EdgeRegistry.address, data: registry.encodeFunctionData('collect') }
  const gas = guessGas(collectGas, await estimateCommit(wallet.estimate, chain.addresses))
  const expenses = [
    { what: `report the edge ${evidence.statement.peerKey}`, gas: await wallet.estimate(report), inxt: 0n },
    { what: 'collect the reward', gas, isGuess: true, inxt: 0n },
  ]
  wallet.print?.([report, collect])
  await confirmExpenses(wallet, expenses, options)
  const terminal = resultTerminal(options)
  const { transaction } = await terminal.step('the edge has lost its stake', () => wallet.send(report))
  const [reward] = await createViewCaller(wallet)(collect.to, registry, 'rewards', wallet.address)
  await terminal.step(`${amountText(BigInt(reward), 'down')} INXT are yours`, () => wallet.send(collect))
  if (options.json) printJson({ peerKey: evidence.statement.peerKey, rewardWei: `${reward}`, transaction })
}

function reportData({ statement, owner, signature, bytes }: Evidence): string {
  const { peerKey, entry, digest, length, root, servedAt } = statement
  const words = [peerKey, entry, digest, length, root, servedAt]
  return policy.encodeFunctionData('report', [words, owner, signature, evidencePart(bytes)])
}
