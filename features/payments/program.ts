// `inxt account` and `inxt earnings`: owners pay, edges are paid.

import type { Command } from 'commander'
import {
  example,
  granting,
  onChain,
  onEdge,
  printing,
  spending,
  spendingFunds,
  wholeNumber,
  withJson,
  yesOption,
} from '../../cli/program/options.ts'
import { defaultPolicy, outlierFactor } from '../../registry-contract/payments/choose-edges.ts'

const accounts = () => import('./commands/account.ts')
const earned = () => import('./commands/earnings.ts')

const amountHelp = 'amount in INXT, such as 12.5'

export function openNetworks(program: Command): void {
  const account = program.command('account').description('pay edges for what your sites use')

  example(onChain(account.command('show')).option('--wallet <file>', 'wallet file'), 'inxt account show')
    .description('show balance, terms, and until when the account is funded')
    .argument('[address]', 'Ethereum address (default: that of your wallet)')
    .action(async (address, options) => (await accounts()).accountShow(address, options))

  const rules = (command: Command): Command =>
    spendingFunds(command).option(
      '--daily-max <inxt>',
      'maximum that all edges together may bill per day (default: a 30th of the deposit)',
    )

  example(rules(account.command('deposit')), 'inxt account deposit 100')
    .description('add INXT to your account; the first deposit also chooses edges and accepts your names')
    .argument('<amount>', amountHelp)
    .action(async (amount, options) => (await accounts()).accountDeposit(amount, options))

  example(rules(account.command('set')), 'inxt account set --daily-max 5')
    .description('change the daily maximum of your account')
    .action(async options => (await accounts()).accountSet(options))

  example(spendingFunds(account.command('allow')), 'inxt account allow 203.0.113.7 --cap 0.5')
    .description('choose the edges that may bill your account, from the next period on')
    .argument(
      '[edges...]',
      'addresses or entries of edges to add (default: choose all edges again, oldest first, except dropped ones)',
    )
    .option(
      '--cap <inxt>',
      'maximum that each may bill per period (default: an equal share of the daily maximum)',
    )
    .option(
      '--cover',
      'raise the terms of these edges, or of those that refuse a site, to their usage',
      false,
    )
    .option('--keep', 'keep the allowed edges and the highest prices, and only fill free slots', false)
    .option('--count <edges>', 'number of edges to choose', wholeNumber, defaultPolicy.count)
    .option(
      '--price-max <prices>',
      'highest prices, such as gb=0.02,cpu-hour=0.1 (default: those of the edges)',
    )
    .option(
      '--score-min <score>',
      'lowest reputation of a chosen edge, from 0 to 1',
      `${defaultPolicy.scoreMin}`,
    )
    .action(async (edges, options) => (await accounts()).accountAllow(edges, options))

  example(spendingFunds(account.command('drop')), 'inxt account drop 203.0.113.7')
    .description('stop paying edges, from the next period on')
    .argument('<edges...>', 'addresses or entries of edges')
    .action(async (edges, options) => (await accounts()).accountDrop(edges, options))

  example(spendingFunds(account.command('accept')), 'inxt account accept mysite')
    .description('pay for the use of your names, from the next period on')
    .argument('[names...]', 'names that you own (default: all of them)')
    .action(async (names, options) => (await accounts()).accountAccept(names, options))

  example(spending(account.command('review')), 'inxt account review --drop --yes')
    .description('compare what the edges bill, and forecast how long the balance lasts')
    .option(
      '--factor <times>',
      'traffic of an outlier, as a multiple of the median',
      wholeNumber,
      outlierFactor,
    )
    .option('--drop', 'drop the edges that are outliers, fail audits, or bill more than they state', false)
    .action(async options => (await accounts()).accountReview(options))

  example(spendingFunds(account.command('withdraw')), 'inxt account withdraw 20')
    .description('announce a withdrawal; run again without an amount to get it when it is due')
    .argument('[amount]', `${amountHelp} (default: all)`)
    .option('--cancel', 'cancel the announced withdrawal', false)
    .action(async (amount, options) => (await accounts()).accountWithdraw(amount, options))

  const earnings = program.command('earnings').description('show and collect what an edge earned')
  const edge = '--data /var/lib/inxt --config edge.json'

  example(withJson(onEdge(earnings.command('show'))), `inxt earnings show ${edge}`)
    .description('show what the edge earned and was not paid yet, by site and service')
    .action(async options => (await earned()).earningsShow(options))

  example(printing(withJson(onEdge(earnings.command('claim')))), `inxt earnings claim ${edge}`)
    .description('collect the earnings now, whatever the gas costs; the edge also collects by itself')
    .option(...yesOption)
    .option('--no-bonus', 'leave the bonuses out')
    .action(async options => (await earned()).earningsClaim(options))

  example(granting(earnings.command('verify')), 'inxt earnings verify')
    .description('recompute the bills of your account and of your edges from the statements of the edges')
    .action(async options => (await earned()).earningsVerify(options))
}
