// `inxt account` and `inxt earnings`: owners pay, edges are paid.

import type { Command } from 'commander'
import { collect, example, onChain, printing, spending, withJson } from './options.ts'

const amountWords = 'amount in INXT, such as 12.5'

export function addPayments(program: Command): void {
  const account = program.command('account').description('pay edges for what your sites use')

  example(onChain(account.command('show')).option('--wallet <file>', 'wallet file'), 'inxt account show')
    .description('show balance, rules, and until when the account is funded')
    .argument('[address]', 'Ethereum address (default: that of your wallet)')
    .action(async (address, options) =>
      (await import('../commands/account.ts')).accountShow(address, options),
    )

  const rules = (command: Command): Command =>
    spending(command)
      .option(
        '--daily-max <inxt>',
        'most that all edges together may take a day (default: a 30th of the deposit)',
      )
      .option('--approvers <addresses>', 'accounts of edges that approve the bills, separated by commas')

  example(rules(account.command('deposit')), 'inxt account deposit 100')
    .description('add INXT to your account; one deposit serves all edges')
    .argument('<amount>', amountWords)
    .action(async (amount, options) =>
      (await import('../commands/account.ts')).accountDeposit(amount, options),
    )

  example(rules(account.command('set')), 'inxt account set --daily-max 5')
    .description('change the rules of your account')
    .action(async options => (await import('../commands/account.ts')).accountSet(options))

  example(spending(account.command('withdraw')), 'inxt account withdraw 20')
    .description('announce a withdrawal; run again without an amount to get it when it is due')
    .argument('[amount]', `${amountWords} (default: all)`)
    .option('--cancel', 'cancel the announced withdrawal', false)
    .action(async (amount, options) =>
      (await import('../commands/account.ts')).accountWithdraw(amount, options),
    )

  const onEdge = (command: Command): Command =>
    withJson(command)
      .option('--data <folder>', 'data folder of the edge')
      .option('--config <file>', 'JSON file with settings (docs/reference/settings.md)')
      .option('--preset <name>', 'default settings: internet or devnet', 'internet')
      .option('--set <name=value>', 'one setting; may be repeated', collect, [])

  const earnings = program.command('earnings').description('show and collect what an edge earned')
  const edge = '--data /var/lib/inxt --config edge.json'

  example(onEdge(earnings.command('show')), `inxt earnings show ${edge}`)
    .description('show what the edge earned and was not paid yet, by site and service')
    .action(async options => (await import('../commands/earnings.ts')).earningsShow(options))

  example(printing(onEdge(earnings.command('claim'))), `inxt earnings claim ${edge}`)
    .description('have the earnings approved by other edges, and collect them on chain')
    .option('--yes', 'accept the cost without a prompt', false)
    .option('--no-bonus', 'leave the bonus out, while other edges run a version that refuses it')
    .action(async options => (await import('../commands/earnings.ts')).earningsClaim(options))

  example(onChain(earnings.command('verify')), 'inxt earnings verify')
    .description('recompute all payments to edges from the public reports')
    .action(async options => (await import('../commands/earnings.ts')).earningsVerify(options))
}
