// `inxt wallet`: creates, imports and shows an account whose key is encrypted in a file.
//
// A private key is never an argument: it comes from a file, a pipe or a prompt. Only the address is printed.

import { Fault } from '../../../base/fault.ts'
import { readSecretFile } from '../../../base/io/passphrase.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { walletFileOf } from '../../../client/io/find-network.ts'
import { createWalletFile } from '../../../client/wallet/create-wallet-file.ts'
import { readBalance } from '../../../client/wallet/read-balance.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { type AccountOptions, openChainIfAny } from '../../open-chain.ts'
import { choosePassphrase, promptSecret } from '../../passphrase-prompt.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'

interface NewOptions {
  wallet?: string
  passphraseFile?: string
  json: boolean
}

export async function walletNew(options: NewOptions): Promise<void> {
  await createWallet(options, undefined)
}

/** `from` is a file with a private key or its words, `-` is standard input; undefined prompts for the key. */
export async function walletImport(from: string | undefined, options: NewOptions): Promise<void> {
  const text =
    from === undefined
      ? await promptSecret('Private key, or its 12 to 24 words: ')
      : await readSecretFile(from)
  await createWallet(options, text)
}

async function createWallet(options: NewOptions, secret: string | undefined): Promise<void> {
  const passphrase = () => choosePassphrase({ file: options.passphraseFile })
  const { address, file } = await createWalletFile({ file: options.wallet, secret, passphrase })
  if (options.json) {
    printJson({ address, file })
    return
  }
  const terminal = createTerminal()
  terminal.line(`\n  address  ${terminal.paint('cyan', address)}`)
  terminal.line(`  file     ${file}\n`)
  terminal.line('  Keep a copy of the file and of its passphrase. Neither can be restored.\n')
}

interface ShowOptions extends AccountOptions {
  json: boolean
}

/** Balances need a chain: a devnet in `--data`, or `--rpc` and `--addresses`. */
export async function walletShow(options: ShowOptions): Promise<void> {
  await using chain = await openChainIfAny(options)
  const file = chain?.walletFile ?? walletFileOf(options)
  const address = (await readWalletAddress(file)) ?? (await chain?.openWallet())?.address
  if (address === undefined) {
    throw new Fault('state/broken', `${file} contains no address`, {
      hint: 'Start the devnet of this wallet, or encrypt its key with `inxt wallet import`.',
    })
  }
  const balances = await chain?.balancesOf(address)
  const chainId = chain?.addresses.chainId
  if (options.json) {
    const amounts = balances && { ethWei: `${balances.eth}`, inxtWei: `${balances.inxt}` }
    printJson({ address, file, chainId, ...amounts })
    return
  }
  const terminal = createTerminal()
  terminal.line(`\n  address  ${terminal.paint('cyan', address)}`)
  terminal.line(`  file     ${file}`)
  if (balances !== undefined && chain?.addresses.builtIn === undefined) {
    terminal.line(`  chain    ${chainId}`)
    terminal.line(
      `  holds    ${amountText(balances.eth, 'down')} ETH, ${amountText(balances.inxt, 'down')} INXT`,
    )
  }
  terminal.line()
}

/** The balances of `account`, or of the wallet without one. */
export async function walletBalance(account: string | undefined, options: ShowOptions): Promise<void> {
  const request = { ...(await chainRequestFor(options)), address: account }
  const { address, ethWei: eth, inxtWei: inxt } = await readBalance(request)
  if (options.json) return printJson({ address, ethWei: `${eth}`, inxtWei: `${inxt}` })
  createTerminal().line(`${amountText(inxt, 'down')} INXT, ${amountText(eth, 'down')} ETH`)
}
