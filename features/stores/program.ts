// `inxt redis`, `inxt bucket`, `inxt kv` and `inxt db`: the data of a site.

import type { Command } from 'commander'
import { addEnvOption, example, granting, spending, wholeNumber } from '../../cli/program/options.ts'
import { siteArg } from '../../cli/program/publish.ts'
import { addBucket } from './commands/bucket-program.ts'
import { addDatabases, addHome } from './commands/db-program.ts'

export function functions(program: Command): void {
  example(spending(program.command('redis')), 'inxt redis mysite --days 30')
    .description('print the addresses at which Redis clients reach the store of a site; see also `inxt key`')
    .argument(...siteArg)
    .option('--days <count>', 'validity of the password in the addresses, in days', wholeNumber, 90)
    .option('--tls', 'print the encrypted address, which names the site instead of an edge', false)
    .option('--revoke', 'revoke all existing passwords of the site with a transaction', false)
    .option(
      '--eviction <policy>',
      'set which keys the full store evicts, such as volatile-lru for a cache; at first noeviction',
    )
    .option(
      '--recover',
      'continue from the newest copy after most edges of the store are permanently lost',
      false,
    )
    .action(async (name, options) => (await import('./commands/redis.ts')).redis(name, options))
  addValues(program)
  addDatabases(program)
  program.commands.filter(one => /^(kv|db|bucket|redis)$/.test(one.name())).forEach(addEnvOption)
}

function addValues(program: Command): void {
  addBucket(program)

  const kv = program.command('kv').description('read and change the stored values of a site')
  const keyArg = ['<key>', 'key of the value'] as const
  const load = () => import('./commands/kv.ts')

  example(granting(kv.command('list')), 'inxt kv list mysite --prefix user:')
    .description('list the keys')
    .argument(...siteArg)
    .option('--prefix <text>', 'only the keys that begin with this text')
    .option('--after <key>', 'begin after this key')
    .option('--limit <count>', 'number of keys', wholeNumber, 100)
    .action(async (name, options) => (await load()).kvList(name, options))

  example(granting(kv.command('get')), 'inxt kv get visits mysite')
    .description('print a value')
    .argument(...keyArg)
    .argument(...siteArg)
    .action(async (key, name, options) => (await load()).kvGet(key, name, options))

  example(granting(kv.command('put')), 'inxt kv put greeting mysite < greeting.txt')
    .description('store standard input as a value; an existing key keeps its metadata and its expiry')
    .argument(...keyArg)
    .argument(...siteArg)
    .action(async (key, name, options) => (await load()).kvPut(key, name, options))

  example(granting(kv.command('delete')), 'inxt kv delete greeting mysite')
    .description('delete a key')
    .argument(...keyArg)
    .argument(...siteArg)
    .action(async (key, name, options) => (await load()).kvDelete(key, name, options))

  addHome(kv)
}
