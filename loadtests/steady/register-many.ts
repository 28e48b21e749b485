// Registers many names on the present private network, without the checks and estimates of a command.

import { readFile } from 'node:fs/promises'
import { AbiCoder, Interface, keccak256, Wallet, ZeroHash } from 'ethers'
import { openChainFor } from '../../cli/open-chain.ts'
import { registrarCalls } from '../../registry-contract/deployment/contract-functions.ts'

/** The names get the content of the site `model`. */
export async function registerMany(model: string, labels: readonly string[]): Promise<void> {
  await using chain = await openChainFor({})
  const { registrar } = await chain.openRegistrar()
  const wallet = new Wallet(JSON.parse(await readFile(chain.walletFile, 'utf8')).privateKey)
  const { contenthash } = await registrar.record(model)
  const { chainId, contracts } = chain.addresses
  const to = contracts.NameRegistrar.address
  const calls = new Interface(registrarCalls)
  let nonce = Number(await chain.rpc.call('eth_getTransactionCount', [wallet.address, 'latest']))
  const send = async (name: string, values: readonly unknown[]): Promise<void> => {
    const data = calls.encodeFunctionData(name, values)
    const signed = await wallet.signTransaction({
      to,
      data,
      type: 2,
      chainId,
      nonce: nonce++,
      gasLimit: 500_000,
    })
    await chain.rpc.call('eth_sendRawTransaction', [signed])
  }
  const types = ['uint256', 'address', 'string', 'address', 'uint256', 'bytes32', 'bytes']
  for (const label of labels) {
    const values = [label, wallet.address, 1, ZeroHash, contenthash]
    await send('commit', [keccak256(AbiCoder.defaultAbiCoder().encode(types, [chainId, to, ...values]))])
    await send('register', values)
  }
}
