// `inxt wallet`: the account that pays for transactions, in an encrypted file.

import { type Command, Option } from 'commander'
import { example, onChain, spending, spendingFunds, withJson, withWallet } from './options.ts'

const wallets = () => import('../commands/wallet/wallet.ts')

export function addWallet(program: Command): void {
  const wallet = program.command('wallet').description('create, import and show an encrypted wallet file')

  example(withJson(withWallet(wallet.command('new'))), 'inxt wallet new')
    .description('create a wallet; existing files are not overwritten')
    .action(async options => (await wallets()).walletNew(options))

  example(withJson(withWallet(wallet.command('import'))), 'inxt wallet import --from key.txt')
    .description('encrypt an existing private key')
    .option(
      '--from <file>',
      'file with the private key or its words; - is standard input (default: a prompt)',
    )
    .action(async options => (await wallets()).walletImport(options.from, options))

  example(withWallet(onChain(wallet.command('show'))), 'inxt wallet show')
    .description('show address and balances')
    .action(async options => (await wallets()).walletShow(options))

  example(
    onChain(wallet.command('balance')),
    'inxt wallet balance 0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed',
  )
    .description('show the balances of any account')
    .argument('[address]', 'Ethereum address (default: that of your wallet)')
    .option('--wallet <file>', 'wallet file')
    .action(async (address, options) => (await wallets()).walletBalance(address, options))

  example(
    spendingFunds(wallet.command('send')),
    'inxt wallet send 0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed 25 --currency inxt',
  )
    .description('send INXT or ETH to another account')
    .argument('<address>', 'Ethereum address of the recipient')
    .argument('<amount>', 'amount, such as 0.5')
    .addOption(new Option('--currency <name>', 'currency').choices(['inxt', 'eth']).default('inxt'))
    .action(async (address, amount, options) =>
      (await import('../commands/wallet/send.ts')).walletSend(address, amount, options),
    )

  example(spending(wallet.command('claim')), 'inxt wallet claim')
    .description('after a sale of INXT, get what you bought, or your ETH back if the sale failed')
    .action(async options => (await import('../commands/wallet/claim.ts')).walletClaim(options))

  example(withWallet(onChain(wallet.command('fund'))), 'inxt wallet fund')
    .description('get INXT and ETH of a test network from its faucet')
    .argument('[address]', 'Ethereum address (default: that of your wallet)')
    .action(async (address, options) =>
      (await import('../commands/wallet/fund.ts')).walletFund(address, options),
    )
}
