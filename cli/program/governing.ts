// `inxt powers`, `inxt treasury` and `inxt shop`, for those who govern the contracts of a network.

import { type Command, Option } from 'commander'
import { buyLimitOption, example, onChain, spending } from './options.ts'

const governing = () => import('../commands/contracts/powers.ts')

export function addGoverning(program: Command): void {
  const powers = program.command('powers').description('show and change who may govern the contracts')
  example(onChain(powers.command('show')), 'inxt powers show')
    .description('show the holders of all powers, and announced changes')
    .action(async options => (await governing()).powersShow(options))
  for (const [change, description] of [
    ['grant', 'announce a holder of a power; it takes effect after the notice period'],
    ['revoke', 'announce the end of a grant, or withdraw one that has not started'],
  ] as const)
    example(spending(powers.command(change)), `inxt powers ${change} spender 0x…`)
      .description(description)
      .argument('<power>', 'registrar, slasher, collector, spender or governor')
      .argument('<address>', 'Ethereum address of the holder')
      .option('--contract <name>', 'contract, for the power governor')
      .action(async (power, address, options) =>
        (await governing()).powersChange(change, power, address, options),
      )
  example(spending(powers.command('lock')), 'inxt powers lock registrar')
    .description('make the holders of a power final; this cannot be undone')
    .argument('<power>', 'registrar, slasher, collector, spender or governor')
    .option('--contract <name>', 'contract, for the power governor')
    .action(async (power, options) => (await governing()).powersChange('lock', power, '', options))

  const treasury = program.command('treasury').description('show and spend the rent of names')
  example(onChain(treasury.command('show')), 'inxt treasury show')
    .description('show the balance of the treasury')
    .action(async options => (await governing()).treasuryShow(options))
  example(spending(treasury.command('pay')), 'inxt treasury pay 0x… 100')
    .description('pay INXT from the treasury, as a holder of the power spender')
    .argument('<address>', 'Ethereum address')
    .argument('<amount>', 'amount in INXT, such as 12.5')
    .action(async (address, amount, options) => (await governing()).treasuryPay(address, amount, options))

  example(spending(program.command('shop')), 'inxt shop --price 0.001 --add 100000')
    .description('show, open or use the contract that sells INXT for ETH')
    .option('--price <eth>', 'as the seller: set the price of 1 INXT; the first price creates the shop')
    .option('--add <inxt>', 'as the seller: move this much INXT from your wallet into the shop')
    .addOption(
      new Option('--withdraw <what>', 'as the seller: take the ETH, or also the INXT')
        .choices(['eth', 'all'])
        .conflicts('add'),
    )
    .addOption(new Option('--buy <inxt>', 'buy this much INXT').conflicts(['price', 'add', 'withdraw']))
    .option(...buyLimitOption)
    .action(async options => (await import('../commands/contracts/shop.ts')).shop(options))
}
