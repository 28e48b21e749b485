// `inxt domain` and `inxt key dns`: domains of the DNS, and their records.

import { type Command, InvalidArgumentError, Option } from 'commander'
import { addDomainQueries } from './domain-queries.ts'
import { durationIn } from './duration-option.ts'
import {
  changeCopiesOption,
  collect,
  dropMxOption,
  example,
  newKeyOption,
  onChain,
  repeatable,
  spending,
  trustOption,
  weakenOption,
  wholeNumber,
  withWallet,
  yesOption,
} from './options.ts'
import { addZones } from './zone-files.ts'

const domainArg = ['<domain>', 'the domain, such as example.com'] as const
const rootsOption = [
  '--roots <addresses>',
  'root servers to query, separated by commas (default: the public ones)',
] as const
const edgesOption = [
  '--edges <addresses>',
  'edges that get the keys: addresses or keys, or all that the site trusts (default: as before; all if private)',
] as const
const fromOption = [
  '--from <address>',
  'name server of the current provider (default: those of the delegation)',
] as const

const asOwner = (command: Command): Command => withWallet(onChain(command)).argument(...domainArg)
const keyOption = ['--key <file>', 'key of `inxt key dns add`, in place of the wallet'] as const
const withKey = (command: Command): Command => asOwner(command).option(...keyOption)
const forOneOrAll = (command: Command): Command =>
  withWallet(onChain(command))
    .argument('[domain]', 'the domain, such as example.com (default: all)')
    .option(...keyOption)

function signing(command: Command): Command {
  return command
    .option(...edgesOption)
    .option(
      '--keys <folder>',
      'folder of the DNSSEC keys (default: one for each zone in your settings folder)',
    )
    .option(
      '--algorithm <name>',
      'algorithm of new keys, as for `inxt domain zone sign` (default: that of the DS, or p256)',
    )
    .option(...newKeyOption)
}

const exportHelp = 'export from Cloudflare, Route 53, Google Cloud or BIND'

function importing(command: Command, proxiedWays: readonly string[]): Command {
  const site = proxiedWays.includes('site') ? 'your site, or ' : ''
  return signing(changing(command))
    .option('--tsig-file <file>', 'key for the zone transfer (AXFR)')
    .option(...repeatable('--name <name>', 'additional name to query if the servers do not list the zone'))
    .addOption(
      new Option(
        '--proxied <way>',
        `target of hosts that Cloudflare proxies: ${site}their server, directly or through the edges`,
      ).choices(proxiedWays),
    )
    .option(
      '--ca <file>',
      'for --proxied origin: certificates in PEM format to trust instead of the public CAs',
    )
    .option(...yesOption)
    .option('--unsigned', 'do not let the edges sign the zone', false)
    .option(...dropMxOption)
}

export function addDomains(program: Command): void {
  const domain = program
    .command('domain')
    .description('serve sites and records under a DNS domain of your own')
  const claims = () => import('../commands/domains/domain.ts')
  const imports = () => import('../commands/domains/import.ts')
  const checks = () => import('../commands/domains/check.ts')

  example(
    importing(withWallet(onChain(domain.command('add'))), ['direct', 'origin', 'origin-http']),
    'inxt domain add ./exports',
  )
    .description('create zones with their records or undo their release, and print the name servers to enter')
    .argument('[domain]', 'the domain, an export, or a folder with one export for each domain')
    .argument('[file]', `${exportHelp} (default: a new zone is empty)`)
    .option('--from <address>', 'name server of the current provider to copy the records from')
    .option('--for <site>', 'on an open network, the name to claim for (default: yours that expires last)')
    .option('--released', 'undo the release of the domain, or all releases of the last 30 days', false)
    .option('--dry-run', 'check the files, and change nothing', false)
    .action(async (typed, file, options) =>
      (await import('../commands/domains/add.ts')).domainAdd(typed, file, options),
    )

  example(withWallet(onChain(domain.command('list'))), 'inxt domain list')
    .description('list the domains with their name servers, DNSSEC state and sites')
    .action(async options => (await import('../commands/domains/list.ts')).domainList(options))

  example(spending(domain.command('claim')), 'inxt domain claim example.com mysite')
    .description('add a domain that shows a site, and print the name servers to enter at the registrar')
    .argument(...domainArg)
    .argument('<site>', 'name of the site, without suffix')
    .option('--cname', 'the DNS stays with its provider: print the two records to add there', false)
    .addOption(
      new Option(
        '--owner <owner>',
        'for a site of `inxt team`: `team` or `wallet` (default: as before, or the team)',
      ).choices(['team', 'wallet']),
    )
    .option(...trustOption)
    .option('--watch', 'wait until the domain shows the site, and print what is missing', false)
    .option(...rootsOption)
    .action(async (domain, site, options) => (await claims()).domainClaim(domain, site, options))

  example(
    importing(asOwner(domain.command('import')), ['site', 'direct', 'origin', 'origin-http']),
    'inxt domain import example.com export.txt',
  )
    .description('replace the records of a domain with those of its current provider')
    .argument('[file]', `${exportHelp} (default: query the current name servers)`)
    .option(...fromOption)
    .option(...repeatable('--site <name>', 'host that shows the site instead; @ is the domain itself'))
    .option(...weakenOption)
    .option('--dry-run', 'show all differences, and change nothing', false)
    .action(async (domain, file, options) => (await imports()).domainImport(domain, file, options))

  example(withWallet(onChain(domain.command('check'))), 'inxt domain check')
    .description('compare the answers of the current name servers with those of the edges, and check DNSSEC')
    .argument('[domain]', 'the domain, such as example.com (default: all, with one line for each)')
    .option(...fromOption)
    .action(async (domain, options) =>
      domain === undefined
        ? (await checks()).domainCheckAll(options)
        : (await checks()).domainCheck(domain, options),
    )

  example(spending(domain.command('release')), 'inxt domain release example.com')
    .description('remove a domain from the edges')
    .argument('[domain]', domainArg[1])
    .option('--all', 'release every domain that you may change', false)
    .option(...dropMxOption)
    .option('--force', 'continue even if it contains the name servers of all domains', false)
    .action(async (domain, options) =>
      (await import('../commands/domains/release.ts')).domainRelease(domain, options),
    )

  example(onChain(domain.command('show')), 'inxt domain show example.com')
    .description('show the claims, the delegation at the parent zone, and whether edges serve the domain')
    .argument(...domainArg)
    .option(...rootsOption)
    .action(async (domain, options) => (await claims()).domainShow(domain, options))

  addDomainQueries(domain)
  addDns(domain)
  addZones(domain)
}

const dryRunOption = ['--dry-run', 'show the difference, and change nothing', false] as const

const changing = (command: Command): Command => command.option(...changeCopiesOption)

function naming(command: Command): Command {
  return changing(withKey(command))
    .option(...dryRunOption)
    .argument('<name>', 'name below the domain, such as www or *; @ is the domain itself')
    .argument('<type>', 'type of the record; SITE shows a site, and ALIAS has the addresses of another host')
}

function addressFamily(text: string): 4 | 6 {
  if (text === '4') return 4
  if (text === '6') return 6
  throw new InvalidArgumentError('It must be 4 or 6.')
}

function writing(command: Command): Command {
  return naming(command)
    .argument('<data...>', 'data as in a zone file; put text in quotes')
    .option('--ttl <seconds>', 'TTL in seconds (default: 300, or 30 with the next options)', durationIn(1))
    .option('--weight <number>', 'weight of this server in DNS answers', wholeNumber)
    .option('--check <check>', 'health check of the server: tcp:PORT, "https:/health status=200", …')
    .option('--backup', 'return this server only while all others fail', false)
    .option('--near <edge>', 'address of the edge nearest to the server; clients get the nearest server')
    .option('--family <version>', 'limit an ALIAS to the addresses of IPv4 or IPv6: 4 or 6', addressFamily)
    .option(...dropMxOption)
}

function addDns(domain: Command): void {
  const dns = domain.command('dns').description('list and change the DNS records of a domain, and sign them')
  const records = () => import('../commands/domains/records.ts')
  const allRecords = () => import('../commands/domains/all-records.ts')
  const signatures = () => import('../commands/domains/sign-all.ts')

  example(forOneOrAll(dns.command('list')), 'inxt domain dns list example.com')
    .description('list the records')
    .argument('[name]', 'list only those of this name')
    .action(async (domain, name, options) =>
      domain === undefined
        ? (await allRecords()).dnsListAll(options)
        : (await records()).dnsList(domain, name, options),
    )

  example(writing(dns.command('add')), 'inxt domain dns add example.com @ MX 10 mail.example.com')
    .description('add a record alongside those of the same name and type')
    .option('--instead-of <data>', 'remove the record with this data in the same change')
    .action(async (domain, name, type, data, options) =>
      (await records()).dnsAdd([domain, name, type, data], options),
    )

  example(writing(dns.command('set')), 'inxt domain dns set example.com blog SITE myblog')
    .description('replace the records of a name and type')
    .action(async (domain, name, type, data, options) =>
      (await records()).dnsSet([domain, name, type, data], options),
    )

  example(naming(dns.command('remove')), 'inxt domain dns remove example.com old A')
    .description('remove a record')
    .argument('[data...]', 'data of the record (default: all records of the type)')
    .option(...dropMxOption)
    .action(async (domain, name, type, data, options) =>
      (await records()).dnsRemove([domain, name, type, data], options),
    )

  example(forOneOrAll(dns.command('export')), 'inxt domain dns export example.com')
    .description('print the records as a zone file, or write a file for each domain')
    .option('--out <folder>', 'new or empty folder for the zone files of all domains')
    .action(async (domain, options) =>
      domain === undefined
        ? (await allRecords()).dnsExportAll(options)
        : (await records()).dnsExport(domain, options),
    )

  example(withKey(dns.command('history')), 'inxt domain dns history example.com')
    .description('show who changed what, newest first')
    .option('--count <changes>', 'number of changes', wholeNumber, 20)
    .action(async (domain, options) => (await records()).dnsHistory(domain, options))

  example(withKey(changing(dns.command('undo'))), 'inxt domain dns undo example.com')
    .description('undo a record change')
    .argument('[change]', 'id from the history (default: your latest change that is not undone)')
    .option(...dryRunOption)
    .option(...dropMxOption)
    .action(async (domain, change, options) => (await records()).dnsUndo(domain, change, options))

  example(signing(withWallet(onChain(changing(dns.command('sign'))))), 'inxt domain dns sign example.com')
    .description('turn DNSSEC on, or change the keys with which the edges sign the zone')
    .argument('[domain]', 'the domain, such as example.com (default with --alone: all that have moved)')
    .option('--days <count>', 'validity of your signature of the keys (default: ten years)', wholeNumber)
    .addOption(
      new Option('--with <address>', 'publish the keys of the provider with this name server too').conflicts(
        'alone',
      ),
    )
    .option('--alone', 'stop publishing the keys of another provider', false)
    .addOption(
      new Option('--roll <role>', 'begin to replace the zone-signing or the key-signing key').choices([
        'zsk',
        'ksk',
      ]),
    )
    .option('--advance', 'only take the next step of a rollover', false)
    .option('--to-team', 'give the keys on this machine to the team of a private network', false)
    .option('--from-team', 'move the keys of the team to this machine', false)
    .option('--all', 'apply to all signed domains; without other options, continue their rollovers', false)
    .action(async (domain, options) => (await signatures()).sign(domain, options))

  example(withWallet(onChain(changing(dns.command('unsign')))), 'inxt domain dns unsign example.com')
    .description('stop signing the zone, after its DS record has left the caches')
    .argument('[domain]', domainArg[1])
    .option('--all', 'apply to all signed domains', false)
    .action(async (domain, options) => (await signatures()).unsign(domain, options))

  addTransfers(dns)

  example(
    onChain(changing(dns.command('bridge'))),
    'inxt domain dns bridge example.com --key acme.example.com.key',
  )
    .description(
      'accept dynamic updates (RFC 2136) on this machine, and send them to the edges as signed changes',
    )
    .argument(...domainArg)
    .requiredOption('--key <file>', 'key of `inxt key dns add`')
    .option('--listen <address>', 'address and port for the updates', '127.0.0.1:5335')
    .action(async (domain, options) =>
      (await import('../commands/domains/bridge.ts')).dnsBridge(domain, options),
    )
}

export function addDnsKeys(key: Command): void {
  const keys = () => import('../commands/domains/keys.ts')

  example(
    asOwner(changing(key.command('add'))),
    'inxt key dns add example.com acme --name _acme-challenge --type TXT',
  )
    .description('create a TSIG key for DNS updates and zone transfers, and write it to a file')
    .argument('<key>', 'name of the key')
    .option(
      '--name <name>',
      'name that it may change; * stands for any text; may be repeated (default: all)',
      collect,
      [],
    )
    .option('--type <type>', 'type that it may change; may be repeated (default: all)', collect, [])
    .option('--read-only', 'allow transfers only, for a secondary', false)
    .addOption(new Option('--local', 'do not share its secret with edges').default(false).conflicts('edges'))
    .option(...edgesOption)
    .option('--tsig-file <file>', 'use this TSIG key of another provider instead of a new secret')
    .option('--out <file>', 'file for the key (default: KEY.DOMAIN.key)')
    .action(async (domain, name, options) => (await keys()).keyAdd(domain, name, options))

  example(withKey(key.command('list')), 'inxt key dns list example.com')
    .description('list the keys, and what each may change')
    .action(async (domain, options) => (await keys()).keyList(domain, options))

  example(asOwner(changing(key.command('revoke'))), 'inxt key dns revoke example.com acme')
    .description('revoke a key; its earlier changes stay')
    .argument('<key>', 'name of the key')
    .action(async (domain, name, options) => (await keys()).keyRevoke(domain, name, options))

  example(asOwner(changing(key.command('adopt'))), 'inxt key dns adopt example.com second')
    .description('keep a key valid after its creator has left the team')
    .argument('<key>', 'name of the key')
    .action(async (domain, name, options) => (await keys()).keyAdopt(domain, name, options))
}

function addTransfers(dns: Command): void {
  const transfers = () => import('../commands/domains/transfers.ts')
  const address = ['<address>', 'its IP address, optionally with a port'] as const
  const secondary = dns
    .command('secondary')
    .description('name servers of yours that transfer the zone from edges')
  const primary = dns
    .command('primary')
    .description('a name server of yours from which edges transfer the zone')

  example(
    asOwner(changing(secondary.command('add'))),
    'inxt domain dns secondary add example.com 192.0.2.53 --key-name second',
  )
    .description('send NOTIFY to a secondary for every change')
    .argument(...address)
    .requiredOption('--key-name <key>', 'name of the key that the secondary has')
    .action(async (domain, server, options) => (await transfers()).secondaryAdd(domain, server, options))

  example(
    asOwner(changing(secondary.command('remove'))),
    'inxt domain dns secondary remove example.com 192.0.2.53',
  )
    .description('stop notifying a secondary')
    .argument(...address)
    .action(async (domain, server, options) => (await transfers()).secondaryRemove(domain, server, options))

  example(
    asOwner(changing(primary.command('set'))),
    'inxt domain dns primary set example.com 192.0.2.53 --tsig-file main.example.com.key',
  )
    .description('replace the records with the zone of a primary, and follow its changes')
    .argument(...address)
    .requiredOption(
      '--tsig-file <file>',
      'TSIG key of the primary, from its operator or from `inxt key dns add`',
    )
    .option(...dropMxOption)
    .action(async (domain, server, options) => (await transfers()).primarySet(domain, server, options))

  example(asOwner(changing(primary.command('remove'))), 'inxt domain dns primary remove example.com')
    .description('stop following the primary, and keep its last records')
    .action(async (domain, options) => (await transfers()).primaryRemove(domain, options))

  example(withKey(dns.command('transfers')), 'inxt domain dns transfers example.com')
    .description('list the primary and the secondaries')
    .action(async (domain, options) => (await transfers()).transfersList(domain, options))
}
