// `--print` and `--account`: the wallet of a command that sends nothing, and the output in place of its result.

import { createInterface } from 'node:readline'
import { Fault } from '../base/fault.ts'
import type { OpenWallet } from '../client/wallet/chain-access.ts'
import type { UnsentTransactions } from '../registry-contract/io/wallet/unsent-transactions.ts'
import { pauseStatusLine } from './status-line.ts'
import { createTerminal, printJson } from './terminal.ts'

export interface PrintOptions {
  /** Print transactions instead of sending them. */
  readonly print?: boolean | undefined
  /** Address to act for, instead of the wallet's. */
  readonly account?: string | undefined
}

/** Returns undefined for the wallet file. The wallet in `walletFile` is opened only to sign a text. */
export function printingWallet(
  { print, account }: PrintOptions,
  walletFile: string,
  passphrase: (walletFile: string) => Promise<string>,
): OpenWallet | undefined {
  if (!print && account === undefined) return undefined
  return async (rpc, chainId) => {
    const [{ createPrintingWallet }, { createWallet }, files, { requireAddress }] = await Promise.all([
      import('../registry-contract/io/wallet/printing-wallet.ts'),
      import('../registry-contract/io/wallet/wallet.ts'),
      import('../registry-contract/io/wallet/wallet-file.ts'),
      import('../client/wallet/parse-address.ts'),
    ])
    let signer: ReturnType<OpenWallet> | undefined
    const openSigner = (): ReturnType<OpenWallet> =>
      (signer ??= files
        .readWalletKey(walletFile, { chainId, passphrase: () => passphrase(walletFile) })
        .then(key => createWallet({ rpc, chainId, key })))
    const address =
      account === undefined
        ? ((await files.readWalletAddress(walletFile)) ?? (await openSigner()).address)
        : requireAddress(account, 'an address (--account)')
    return createPrintingWallet({
      rpc,
      chainId,
      address,
      openSigner,
      askSignature: text => ask(address, text),
    })
  }
}

async function ask(account: string, text: string): Promise<string> {
  using _ = pauseStatusLine()
  process.stderr.write(`\n  Sign this message with ${account}, and paste the signature:\n\n${text}\n\n`)
  using input = createInterface({ input: process.stdin })
  for await (const line of input) return line.trim()
  throw new Fault('wallet/refused', `There is no signature of ${account}.`, {
    hint: 'Paste it at the prompt, or let a deploy key do this: inxt key deploy new NAME',
  })
}

export function printTransactions({ from, calls }: UnsentTransactions): void {
  printJson(calls)
  const { line } = createTerminal(process.stderr)
  line(
    `\n  Nothing was sent. Send ${calls.length === 1 ? 'this transaction' : 'these in order'} from ${from}.`,
  )
  line('  A registration or a publication continues when you then run the same command again.\n')
}
