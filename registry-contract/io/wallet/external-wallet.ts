// A wallet whose key is elsewhere, such as in a browser extension. It shows each request to its owner and signs there
// (EIP-1193). Everything that needs no key is done here, so publishing and paying work as with a key in a file.

import { TypedDataEncoder, verifyMessage, verifyTypedData } from 'ethers/hash'
import { Transaction } from 'ethers/transaction'
import { toHex, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { isSignedBy } from '../../signed/contract-signature.ts'
import { parseData, parseQuantity } from '../../sync/parse-answers.ts'
import { quantity } from '../chain-endpoint.ts'
import { viewsAt } from '../contract-signatures.ts'
import type { Rpc } from '../json-rpc.ts'
import { type Call, createReader, nonceOf } from './contract-reader.ts'
import { estimateGas, readGasPrice } from './fees.ts'
import { type Receipt, succeededReceipt, waitDefaults, waitForReceipt } from './transaction-receipt.ts'
import type { TypedText, Wallet } from './wallet.ts'

/** The error of a wallet, with a code of EIP-1193 or EIP-1474. */
export class WalletError extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

export interface ExternalWalletOptions {
  readonly rpc: Rpc
  readonly chainId: number
  readonly address: string
  /** Offered to a wallet that does not know the chain yet. */
  readonly chain: { readonly name: string; readonly url: string }
  /** Rejects with a WalletError. */
  readonly request: (method: string, params: readonly unknown[]) => Promise<unknown>
}

const rejectedByUser = 4001
const confirmHint = 'Do it again, and confirm the request in your wallet.'

function refusalOf(error: unknown): unknown {
  if (!(error instanceof WalletError)) return error
  const what = error.code === rejectedByUser ? 'The request was rejected in the wallet.' : error.message
  return new Fault('wallet/refused', what, { hint: confirmHint })
}

export function createExternalWallet(options: ExternalWalletOptions): Wallet {
  const { rpc, chainId, address, chain } = options
  const reader = createReader({ rpc, chainId, address })

  const request = async (method: string, params: readonly unknown[]): Promise<unknown> => {
    try {
      return await options.request(method, params)
    } catch (error) {
      throw refusalOf(error)
    }
  }

  /** A wallet sends to the network that is selected in it, and signs typed data only for that one (EIP-712). */
  const selectChain = async (): Promise<void> => {
    const wanted = { chainId: quantity(chainId) }
    const isSelected = async (): Promise<boolean> =>
      parseQuantity(await request('eth_chainId', []), 'chain id') === chainId
    if (await isSelected()) return
    try {
      await options.request('wallet_switchEthereumChain', [wanted])
    } catch (error) {
      // EIP-3326 has no code for an unknown chain. MetaMask sends 4902, and on phones -32603.
      if (!(error instanceof WalletError) || error.code === rejectedByUser) throw refusalOf(error)
      const nativeCurrency = { name: 'Ether', symbol: 'ETH', decimals: 18 }
      const description = { chainName: chain.name, rpcUrls: [chain.url], nativeCurrency }
      await request('wallet_addEthereumChain', [{ ...wanted, ...description }])
    }
    if (await isSelected()) return
    throw new Fault('wallet/refused', `The wallet is connected to a different network than ${chain.name}.`, {
      hint: `Select the network with the chain id ${chainId} in your wallet.`,
    })
  }

  const send = async (call: Call): Promise<Receipt> => {
    const gas = await estimateGas(rpc, address, call)
    await selectChain()
    const nonce = await nonceOf(rpc, address)
    // As for a key in a file: a transaction in between may raise the gas of this one.
    const transaction = { from: address, ...call, gas: quantity(Math.ceil(gas * 1.2)) }
    const hash = parseData(await request('eth_sendTransaction', [transaction]), 'hash', { bytes: 32 })
    // Only the wallet has the signed text. This one serves to find a replacement with the same content.
    const signed = Transaction.from({
      type: 2,
      chainId,
      nonce,
      ...call,
      to: call.to ?? null,
    }).unsignedSerialized
    const sent = { version: 1, chainId, from: address, nonce, hash, signed, purpose: '' } as const
    const result = await waitForReceipt({ rpc, ...waitDefaults }, { ...sent, sentAt: realClock.now() })
    if (!('kind' in result)) return succeededReceipt({ rpc, reader }, call, result)
    throw new Fault('wallet/replaced', `Transaction ${hash} of ${address} was replaced in the wallet.`)
  }

  /** A signature by another account would fail later, without a reason that helps. */
  const requireOwn = (signature: string, signer: string): string => {
    if (signer.toLowerCase() === reader.address) return signature
    throw new Fault('wallet/refused', `The wallet signed with ${signer}, not with ${address}.`, {
      hint: 'Select the account with which you signed in.',
    })
  }

  return {
    ...reader,
    send,
    // The owner sees and accepts the fee of each transaction in the wallet.
    limitGasCost() {},
    estimate: call => estimateGas(rpc, address, call),
    gasPrice: () => readGasPrice(rpc, chainId),
    nonce: () => nonceOf(rpc, address),
    async sign(text) {
      const answer = await request('personal_sign', [`0x${toHex(utf8(text))}`, address])
      if (await isSignedBy(reader.address, text, `${answer}`, viewsAt(rpc))) return `${answer}`
      const signature = parseData(answer, 'signature', { bytes: 65 })
      return requireOwn(signature, verifyMessage(text, signature))
    },
    async signTyped({ domain, types, message }: TypedText) {
      await selectChain()
      const payload = JSON.stringify(TypedDataEncoder.getPayload(domain, { ...types }, { ...message }))
      const answer = await request('eth_signTypedData_v4', [address, payload])
      const signature = parseData(answer, 'signature', { bytes: 65 })
      return requireOwn(signature, verifyTypedData(domain, { ...types }, { ...message }, signature))
    },
  }
}
