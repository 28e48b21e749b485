// A wallet for an account whose key is elsewhere, such as a Safe. It sends nothing: the command ends with the
// transactions that the account has to send. Commands continue where they stopped, so another run prints the next step.

import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { isSignedBy } from '../../signed/contract-signature.ts'
import { hashOfText } from '../../signed/signed-text.ts'
import { isGrantText } from '../../signed/upload-grant.ts'
import { viewsAt } from '../contract-signatures.ts'
import type { Rpc } from '../json-rpc.ts'
import { type Call, createReader, nonceOf } from './contract-reader.ts'
import { estimateGas, readGasPrice } from './fees.ts'
import { UnsentTransactions } from './unsent-transactions.ts'
import type { Wallet } from './wallet.ts'

export interface PrintingWalletOptions {
  readonly rpc: Rpc
  readonly chainId: number
  readonly address: string
  /** Opens the user's own wallet, which may be one of the signers of the account. */
  readonly openSigner: () => Promise<Wallet>
  /** Shows a text, and returns the signature that the user got from the account. */
  readonly askSignature: (text: string) => Promise<string>
}

export function createPrintingWallet(options: PrintingWalletOptions): Wallet {
  const { rpc, chainId, address } = options
  const reader = createReader({ rpc, chainId, address })
  const print = (calls: readonly Call[]): never => {
    throw new UnsentTransactions(reader.address, calls)
  }
  return {
    ...reader,
    print,
    async send(call) {
      // Signers should not be asked for a transaction that the chain would reject.
      await estimateGas(rpc, address, call)
      return print([call])
    },
    limitGasCost() {},
    estimate: call => estimateGas(rpc, address, call),
    gasPrice: () => readGasPrice(rpc, chainId),
    nonce: () => nonceOf(rpc, address),
    sign: text => signFor(options, reader.address, text),
    signTyped: () => Promise.reject(new Fault('wallet/refused', 'Typed data is not signed with --print.')),
  }
}

/** Returns a random text that is the same in every run on this machine. It hides a name until its registration. */
async function commitmentSeed(): Promise<string> {
  const file = join(settingsFolder(), 'commitment-seed')
  const kept = await readOptionalText(file)
  if (kept) return kept
  const seed = toHex(crypto.getRandomValues(new Uint8Array(32)))
  await writeWhole(file, seed, { file: 0o600, folder: 0o700 })
  return seed
}

async function signFor(options: PrintingWalletOptions, account: string, text: string): Promise<string> {
  const { rpc, chainId, openSigner, askSignature } = options
  const signer = await openSigner().catch(error => {
    if (isFault(error, 'config/unreadable')) return undefined
    throw error
  })
  // Nobody verifies this signature. It is the secret of a commitment, which every run must derive alike.
  if (text.startsWith('INXT registration\n'))
    return signer?.sign(text) ?? `${await commitmentSeed()}\n${text}`
  if (signer?.address === account) return signer.sign(text)
  if (!isGrantText(text) && (await rpc.call('eth_getCode', [account, 'latest'])) !== '0x') {
    throw new Fault('wallet/refused', `${account} is a contract, and edges accept this only from a key.`, {
      hint: 'A deploy key can sign Redis passwords and register services: inxt key deploy new NAME',
    })
  }
  const isValid = (signature: string): Promise<boolean> => isSignedBy(account, text, signature, viewsAt(rpc))
  // Simple contract accounts accept the signature of their owner. A Safe wants one of its own message.
  const safeMessage = {
    domain: { chainId, verifyingContract: account },
    types: { SafeMessage: [{ name: 'message', type: 'bytes' }] },
    message: { message: `0x${toHex(hashOfText(text))}` },
  }
  for (const signature of signer ? [await signer.signTyped(safeMessage), await signer.sign(text)] : [])
    if (await isValid(signature)) return signature
  const signature = await askSignature(text)
  if (await isValid(signature)) return signature
  throw new Fault('wallet/refused', `${account} does not accept the signature.`, {
    hint: 'Sign exactly the text that the command shows, with enough signers. Each run shows another one.',
  })
}
