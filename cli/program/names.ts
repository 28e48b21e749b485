// `inxt name`: names in the registry.

import type { Command } from 'commander'
import { durationIn } from './duration-option.ts'
import {
  buyLimitOption,
  example,
  makePublicOption,
  onChain,
  spending,
  weakenOption,
  wholeNumber,
  withWallet,
} from './options.ts'

const names = () => import('../commands/names/name.ts')

const nameArg = ['<name>', 'the name, without suffix'] as const

export function addNames(program: Command): void {
  const name = program.command('name').description('register, renew, update, transfer and show names')

  example(spending(name.command('register')), 'inxt name register mysite --years 2')
    .description('register an available name')
    .argument(...nameArg)
    .option('--years <count>', 'registration period in years', wholeNumber, 1)
    .option('--content <cid>', 'CID of the content that the name points to')
    .option('--force', 'accept content that no edge stores', false)
    .option(...buyLimitOption)
    .action(async (name, options) => (await names()).nameRegister(name, options))

  example(spending(name.command('renew')), 'inxt name renew mysite --years 1')
    .description('extend the registration of a name; anyone can pay for it')
    .argument(...nameArg)
    .option('--years <count>', 'additional period in years', wholeNumber, 1)
    .option(
      '--within <days>',
      'renew only if the name expires within this time, for a daily timer',
      durationIn(86_400),
    )
    .option(...buyLimitOption)
    .action(async (name, options) => (await names()).nameRenew(name, options))

  example(
    spending(name.command('transfer')),
    'inxt name transfer mysite 0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed',
  )
    .description('transfer a name to another account, with its content and zone but without its data')
    .argument(...nameArg)
    .argument('<address>', 'Ethereum address of the new owner')
    .action(async (name, to, options) => (await names()).nameTransfer(name, to, options))

  example(
    withWallet(onChain(name.command('hand-over'))),
    'inxt name hand-over mysite 0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed',
  )
    .description('before a transfer: let the next owner have the values, logs, statistics and volumes')
    .argument(...nameArg)
    .argument('<address>', 'Ethereum address of the next owner; `none` withdraws the offer')
    .option('--yes', 'has no effect, because the offer costs nothing', false)
    .option(...weakenOption)
    .action(async (name, to, options) =>
      (await import('../commands/names/hand-over.ts')).nameHandOver(name, to, options),
    )

  example(spending(name.command('set')), 'inxt name set mysite --content none')
    .description('set the content, the zone or the delegates of a name')
    .argument(...nameArg)
    .option('--content <cid>', 'CID of the content; `none` removes it')
    .option('--force', 'accept content that no edge stores', false)
    .option(...makePublicOption)
    .option(...weakenOption)
    .option('--zone <cid>', 'CID of a signed zone; `none` removes it')
    .option(
      '--delegate <address>',
      'account that may set the content, such as a build server; `none` removes it',
    )
    .option('--zone-delegate <address>', 'account that may set the zone; `none` removes it')
    .action(async (name, options) => (await names()).nameSet(name, options))

  example(onChain(name.command('show')), 'inxt name show mysite')
    .description('show owner, expiry, content and history, verified by a storage proof')
    .argument(...nameArg)
    .action(async (name, options) => (await import('../commands/names/show.ts')).nameShow(name, options))
}
