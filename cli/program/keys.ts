// The commands for API tokens and other keys of programs.

import { type Command, InvalidArgumentError } from 'commander'
import { addDnsKeys } from './domains.ts'
import { durationMs } from './duration-option.ts'
import { addFeatures } from './feature-commands.ts'
import {
  collect,
  example,
  onChain,
  repeatable,
  spending,
  wholeNumber,
  withWallet,
  yesOption,
} from './options.ts'
import { siteArg } from './publish.ts'

const keys = () => import('../commands/keys/key.ts')
const deployKeys = () => import('../commands/keys/deploy-key.ts')

const teamOption = [
  '--team <team>',
  'on an open network, if you are in several teams: its address, or a site of it',
] as const

/** Returns ms since the epoch. A day begins at midnight in UTC. */
export function expiryOf(text: string): number {
  if (/^[\d.]+ ?[a-z]+$/.test(text)) return Date.now() + durationMs(text)
  const day = new Date(text)
  if (/^\d{4}-\d\d-\d\d$/.test(text) && day.toJSON()?.startsWith(text)) return day.getTime()
  throw new InvalidArgumentError('It must be a duration such as 12h or 90d, or a date such as 2030-12-31.')
}

export function addKeys(program: Command): void {
  const key = program
    .command('key')
    .description('manage API tokens and other keys for build servers and scripts')

  example(
    withWallet(onChain(key.command('new'))).option(...yesOption),
    'inxt key new ci --site mysite --expires 365d',
  )
    .description('create an API token, and print it for the variable INXT_KEY')
    .argument('<name>', 'name of the key')
    .option(...repeatable('--site <name>', 'site, with its domains (default: the one in inxt.json)'))
    .option('--all-sites', 'all current and future sites', false)
    .option(...repeatable('--domain <domain>', 'domain whose DNS records the key can change'))
    .option(
      ...repeatable(
        '--scope <scope>',
        'publish, publish-previews, previews, logs, statistics, secrets, values, command, purge, pin, services, ' +
          'dns or all (default: publish for sites, dns for domains)',
      ),
    )
    .option('--expires <when>', 'duration such as 90d, or date such as 2030-12-31 (default: never)', expiryOf)
    .option(
      '--eth <amount>',
      'on an open network: ETH for the gas of the key (default: 0.01 if it publishes)',
    )
    .option(
      '--edges <addresses>',
      'edges that get its TSIG secret, comma-separated, or all (default: all in a private network, else none)',
    )
    .option(...teamOption)
    .action(async (name, options) => (await keys()).keyNew(name, options))

  example(withWallet(onChain(key.command('list'))), 'inxt key list')
    .description('list keys of all kinds, with their rights, their creator and their last use')
    .option('--site <name>', 'list only the keys for this site and its domains')
    .option('--all', 'also list keys that are expired or revoked', false)
    .option(...teamOption)
    .action(async options => (await keys()).keyList(options))

  example(spending(key.command('revoke')), 'inxt key revoke ci')
    .description('revoke a key on all edges, and list the live versions that it has published')
    .argument('<name>', 'name in `inxt key list`, purge:SITE or redis:SITE')
    .option(...teamOption)
    .action(async (name, options) => (await keys()).keyRevoke(name, options))

  example(spending(key.command('purge')), 'inxt key purge mysite')
    .description('print a key with which an application can purge one site by an HTTP call')
    .argument(...siteArg)
    .option('--days <count>', 'validity of the key, in days', wholeNumber, 365)
    .option('--revoke', 'revoke all existing purge keys of the site with a transaction', false)
    .action(async (site, options) => (await import('../commands/proxy/purge.ts')).purgeKey(site, options))

  addFeatures('key', key)
  addDnsKeys(key.command('dns').description('manage keys that change some DNS records, also by RFC 2136'))
  addDeployKeys(key)
}

function addDeployKeys(parent: Command): void {
  const key = parent
    .command('deploy')
    .description('outside a team: manage the one key that can publish a name')

  example(spending(key.command('new')), 'inxt key deploy new mysite')
    .description('create a key that can publish one name, or change the scopes of the current key')
    .argument(...siteArg)
    .option('--out <file>', 'key file (default: NAME.deploy-key.json)')
    .option(
      '--scope <scope>',
      'additional scope: logs, statistics, secrets, values, command, purge or all (repeatable)',
      collect,
    )
    .option('--eth <amount>', 'ETH that the key has for its gas', '0.01')
    .option(
      '--key-passphrase-file <file>',
      'file with the passphrase of the key (default: as for the wallet)',
    )
    .action(async (name, options) => (await deployKeys()).deployKeyNew(name, options))

  example(onChain(key.command('list')), 'inxt key deploy list mysite')
    .description('show the key that can publish a name; a name has one at a time')
    .argument(...siteArg)
    .action(async (name, options) => (await deployKeys()).deployKeyList(name, options))

  example(spending(key.command('revoke')), 'inxt key deploy revoke mysite')
    .description('stop the key from publishing')
    .argument(...siteArg)
    .action(async (name, options) => (await deployKeys()).deployKeyRevoke(name, options))
}
