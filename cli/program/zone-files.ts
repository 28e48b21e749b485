// `inxt domain zone`: DNS zones with DNSSEC signatures by keys of their owner.

import type { Command } from 'commander'
import { durationIn } from './duration-option.ts'
import {
  copiesOption,
  dropMxOption,
  example,
  newKeyOption,
  onNetwork,
  repeatable,
  timeoutOption,
  wholeNumber,
  withJson,
} from './options.ts'

const publications = () => import('../commands/zone-files/publish.ts')

function withKeys(command: Command, isZoneRequired = true): Command {
  const named = isZoneRequired
    ? command.requiredOption('--zone <name>', 'name of the zone, such as example.com')
    : command.option('--zone <name>', 'name of the zone (default: NAME.inxt)')
  return withJson(
    named
      .option('--keys <folder>', 'key folder (default: one for each zone in your settings folder)')
      .option('--passphrase-file <file>', 'file with the passphrase (default: INXT_PASSPHRASE, or a prompt)')
      .option('--seal', 'encrypt new keys with a passphrase', false)
      .option('--trust-clock', 'continue even if the system clock seems to be wrong', false),
  )
}

function signing(command: Command): Command {
  return command
    .option('--nsec3', 'use NSEC3 (RFC 5155) instead of NSEC', false)
    .option('--split', 'create separate keys: one signs the keys (KSK), one the zone (ZSK)', false)
    .option(
      '--algorithm <name>',
      'algorithm of new keys: p256, p384, ed25519, ed448, rsasha256 or rsasha512',
      'p256',
    )
    .option('--days <count>', 'validity of the signatures in days', wholeNumber, 14)
    .option(...repeatable('--site <name>', 'name below the zone that shows the site; @ is the zone itself'))
    .option('--out <file>', 'signed zone file (default: FILE.signed)')
    .option('--bundle <file>', 'file for the signed addresses of the edges (default: FILE.places)')
    .option(
      '--other-signer',
      'also publish the DNSKEY records in the file, which another provider signs with',
      false,
    )
    .option('--no-digest', 'omit the ZONEMD record (RFC 8976)')
    .option('--no-https', 'omit the HTTPS record, which makes browsers use HTTPS only')
}

function publishing(command: Command): Command {
  return signing(withKeys(onNetwork(command), false))
    .argument('<file>', 'zone file')
    .argument('<name>', 'registered name that the zone belongs to')
    .option('--wallet <file>', 'wallet file')
    .option(
      '--edges <file>',
      'JSON list of the edges that may serve the site (default: all registered edges)',
    )
    .option('--no-places', 'do not sign addresses of edges; the zone file contains the addresses')
    .option('--as-is', 'publish the file unchanged', false)
    .option(...dropMxOption)
    .option(...newKeyOption)
    .option('--replace-records', 'serve the file in place of the records of `inxt domain dns`', false)
    .option(...copiesOption)
    .option(...timeoutOption, 120)
}

export function addZones(domain: Command): void {
  const zone = domain
    .command('zone')
    .description('instead of `inxt domain dns`: sign a zone file on this machine, and publish it whole')

  example(
    signing(withKeys(zone.command('sign'))),
    'inxt domain zone sign example.com.zone --zone example.com',
  )
    .description('sign a zone file, and print the DS records for the registrar; creates keys on first use')
    .argument('<file>', 'zone file')
    .option('--edges <file>', 'JSON list of the edges whose addresses are signed in advance for your site')
    .action(async (file, options) => (await import('../commands/zone-files/zone.ts')).zoneSign(file, options))

  example(publishing(zone.command('publish')), 'inxt domain zone publish mysite.zone mysite')
    .description('sign a zone file and publish it to every edge')
    .action(async (file, name, options) => (await publications()).zonePublish(file, name, options))

  example(publishing(zone.command('keep')), 'inxt domain zone keep mysite.zone mysite --every 60')
    .description('publish again if the file or the edges changed, or signatures expire soon')
    .option(
      '--every <minutes>',
      'keep running and check at this interval (default: check once)',
      durationIn(60),
    )
    .action(async (file, name, options) => (await publications()).zoneKeep(file, name, options))

  example(withJson(zone.command('check')), 'inxt domain zone check example.com.zone --zone example.com')
    .description('check a zone file, and validate the signatures of a signed one')
    .argument('<file>', 'zone file')
    .requiredOption('--zone <name>', 'name of the zone, such as example.com')
    .action(async (file, options) =>
      (await import('../commands/zone-files/zone.ts')).zoneCheck(file, options),
    )

  example(withKeys(onNetwork(zone.command('keys'))), 'inxt domain zone keys --zone example.com')
    .description('show the keys of a zone, their states, and the DS records for the registrar')
    .option('--make', 'create the first keys, for servers that sign online', false)
    .option('--split', 'with --make: create separate keys for the key set and the zone', false)
    .option('--algorithm <name>', 'with --make: algorithm, as for `inxt domain zone sign`', 'p256')
    .option('--advance', 'advance keys that are ready; `inxt domain zone sign` does this too', false)
    .action(async options => (await import('../commands/zone-files/keys.ts')).showKeys(options))

  example(withKeys(onNetwork(zone.command('roll'))), 'inxt domain zone roll --zone example.com')
    .description('replace a key; every signing of the zone continues the rollover')
    .option('--role <role>', 'csk, ksk or zsk')
    .option('--method <method>', 'pre-publish, double-signature or double-ds')
    .option(
      '--algorithm <name>',
      'algorithm of the new key, if it changes; replaces a ksk and a zsk together',
    )
    .option('--ds-seen', 'confirm that the parent zone publishes the new DS record', false)
    .action(async options => (await import('../commands/zone-files/keys.ts')).zoneRoll(options))
}
