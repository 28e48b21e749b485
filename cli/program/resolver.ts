// `inxt resolver`: the local DNS resolver and the commands about it.

import { type Command, Option } from 'commander'
import { Fault } from '../../base/fault.ts'
import { withoutKeys } from '../../base/text/endpoint-url.ts'
import { collect, example, onNetwork, repeatable, wholeNumber, withJson } from './options.ts'

const running = () => import('../commands/resolver/control.ts')

const defaultPage = '127.0.0.1:5380'

/** Options that may be repeated. */
const lists: readonly (readonly [flags: string, description: string])[] = [
  [
    '--listen <address:port>',
    'UDP and TCP address, or 0.0.0.0 for all (default: 127.0.0.1:5300, and port 53 if allowed); may be repeated',
  ],
  ['--dot <address:port>', 'address for DNS over TLS; may be repeated'],
  ['--doh <address:port>', 'address for DNS over HTTPS at /dns-query; may be repeated'],
  [
    '--allow <network>',
    'also answer this network, such as 192.168.1.0/24, or "local" for the attached home networks; may be repeated',
  ],
  [
    '--forward <url>',
    'forward queries to this resolver: an address, tls:// or https://; DOMAIN=URL for one domain',
  ],
  [
    '--fallback <url>',
    'tls:// or https:// forwarder for networks that block other DNS servers; may be repeated',
  ],
  [
    '--beacon <url>',
    'beacon node: block headers are verified by the signatures of validators; may be repeated',
  ],
  ['--fork <name=epoch>', 'hard fork for --beacon that this release has no date for; may be repeated'],
  ['--hosts <file>', 'addresses in the format of /etc/hosts; may be repeated'],
  ['--block <file|url>', 'names to block: a hosts file, domains, or rules of ad blockers; may be repeated'],
  ['--unblock <file|url>', 'exceptions from the block lists; may be repeated'],
  ['--records <file>', 'records of your own, in zone file format; may be repeated'],
  ['--private-domain <domain>', 'domain whose names may have private addresses; may be repeated'],
  ['--negative-trust-anchor <domain>', 'domain that is not validated; may be repeated'],
]

export function addResolver(program: Command): void {
  const resolver = example(
    onNetwork(program.command('resolver').enablePositionalOptions()),
    'inxt resolver',
  ).description('run a local DNS resolver: names of the network with proof, all others with DNSSEC')

  for (const [flags, description] of lists)
    resolver.addOption(new Option(flags, description).argParser(collect).default([]))
  resolver
    .option(
      '--config <file>',
      'settings in YAML, applied when they change (default: ~/.config/inxt/resolver.yaml)',
    )
    .addOption(
      new Option(
        '--router <use>',
        "when the network's own DNS server may be the last resort (default: validated)",
      ).choices(['validated', 'always', 'never']),
    )
    .option('--tls-cert <file>', 'certificate chain for --dot and --doh (PEM)')
    .option('--tls-key <file>', 'private key of the certificate (PEM)')
    .option('--root-hints <file>', 'addresses of the root servers (default: those of IANA)')
    .option('--trust-anchor <file>', 'DS or DNSKEY records of the root (default: those of IANA)')
    .option(
      '--checkpoint <root>',
      'block of the beacon chain that you trust, for the first start with --beacon',
    )
    .option('--no-attested-headers', 'never let edges attest block headers, even if no endpoint answers')
    .option('--server-port <port>', 'port of authoritative servers', wholeNumber, 53)
    .option('--cache-mb <megabytes>', 'memory for cached answers (default: 64)', wholeNumber)
    .option('--cache-file <file>', 'file that keeps the cache across restarts (default: in ~/.cache/inxt)')
    .option(
      '--stale-hours <hours>',
      'how long expired answers are used if no server answers (default: 24)',
      wholeNumber,
    )
    .addOption(
      new Option('--query-log <level>', 'keep a log of queries for the page (default: off)').choices([
        'off',
        'names',
        'clients',
      ]),
    )
    .option(
      '--log-days <days>',
      'how long the log is kept; 0 keeps it in memory only (default: 7)',
      wholeNumber,
    )
    .option(
      '--gateway [address:port]',
      'serve the sites of the network and of .eth here, checked by hash (default: ports 80 and 443 of 127.0.0.1)',
    )
    .option(...repeatable('--set <name=value>', 'one setting of ENS or IPFS for --gateway'))
    .option('--gateway-https <address:port>', 'the same over HTTPS, with a certificate authority of your own')
    .option('--share <address:port>', 'share visited sites with the local network, found by mDNS')
    .option('--gateway-folder <folder>', 'folder for visited sites (default: in ~/.cache/inxt)')
    .option('--gateway-gb <gigabytes>', 'size of visited sites', wholeNumber, 2)
    .option('--page <address:port>', `address of the page, or off (default: ${defaultPage})`)
    .action(async options => {
      if (resolver.args.length > 0) throw unknownCommand(resolver)
      return (await import('../commands/resolver/resolver.ts')).resolver(options)
    })

  addControl(resolver)
  addInstall(resolver)
  addImport(resolver)
  // Subcommands that are added later would inherit this.
  resolver.allowExcessArguments()
}

function unknownCommand({ args: [word], commands }: Command): Fault {
  const hint = /^(allow|allowlist|whitelist)$/.test(word!)
    ? 'To allow a domain, run `inxt resolver unblock NAME`. To answer another network, use --allow.'
    : `Its commands are ${commands.map(command => command.name()).join(', ')}.`
  return new Fault('input/invalid', `\`inxt resolver\` has no command "${withoutKeys(word!)}"`, { hint })
}

/** Commands for the running resolver. */
function addControl(resolver: Command): void {
  const control = (name: string): Command =>
    withJson(resolver.command(name)).option('--page <address:port>', 'address of its page', defaultPage)

  example(control('status'), 'inxt resolver status')
    .description('show queries, cache, servers and names of the running resolver')
    .action(async options => (await running()).resolverStatus(options))

  example(control('flush'), 'inxt resolver flush example.com')
    .description('remove cached answers')
    .argument('[name]', 'name whose answers, and those of all names below, are removed (default: all)')
    .action(async (name, options) => (await running()).resolverFlush(name, options))

  example(control('update'), 'inxt resolver update')
    .description('download or read the lists now, and report the result of each')
    .argument('[list]', 'URL, path, file name or title of a list (default: all)')
    .action(async (list, options) =>
      (await import('../commands/resolver/update-lists.ts')).resolverUpdate(list, options),
    )

  example(control('why'), 'inxt resolver why www.example.com AAAA')
    .description('show how a name is answered, and why')
    .argument('<name>', 'name or URL to look up')
    .option('--client <name|address>', 'apply the rules for this client')
    .argument('[type]', 'record type', 'A')
    .action(async (name, type, options) => (await running()).resolverWhy(name, type, options))

  for (const name of ['block', 'unblock'] as const) {
    example(control(name), `inxt resolver ${name} ads.example`)
      .description(`${name} a domain and the names below it, by a rule in the configuration file`)
      .argument('<name>', 'domain, or URL whose host is meant; not a list')
      .option('--client <name|address>', 'change only the rules of this entry of "clients"')
      .option('--remove', 'remove that rule', false)
      .action(async (domain, options) => (await running()).resolverRule(domain, name === 'block', options))
  }

  example(control('pause'), 'inxt resolver pause --minutes 30')
    .description('pause the common blocking for a few minutes')
    .option('--minutes <count>', 'for how long; 0 ends it', wholeNumber, 5)
    .option('--client <name|address>', 'pause only for this entry of "clients", or this device')
    .option(
      '--client-rules',
      "also pause the clients' own rules, lists, services, schedules and safe search",
      false,
    )
    .action(async options => (await running()).resolverPause(options))

  example(control('services'), 'inxt resolver services')
    .description('list the services that "blockServices" can block')
    .action(async options => (await running()).resolverServices(options))

  example(control('password'), 'inxt resolver password')
    .description('set the password with which other machines sign in at the page')
    .option('--passphrase-file <file>', 'file with the password (default: INXT_PASSPHRASE, or a prompt)')
    .action(async options => (await running()).resolverPassword(options))

  example(control('login'), 'inxt resolver login')
    .description(
      'open the log-in page of a network (captive portal): ask its own DNS servers for some minutes',
    )
    .option('--minutes <count>', 'for how long; 0 ends it', wholeNumber, 10)
    .action(async options => (await running()).resolverLogin(options))
}

function addInstall(resolver: Command): void {
  const root = new Option('--root <folder>', 'folder of the system whose files are changed')
    .default('/')
    .hideHelp()
  example(resolver.command('install'), 'sudo inxt resolver install --household')
    .description('make this machine use the resolver, and install that as a service if you ask')
    .option(
      '--service',
      'first start the resolver as a system service; on Linux, a second run repairs it',
      false,
    )
    .option(
      '--household',
      'Linux: as --service, and serve the home network with a block list and a page',
      false,
    )
    .option(
      '--passphrase-file <file>',
      'file with the password of the page (default: INXT_PASSPHRASE, a prompt, or a generated one)',
    )
    .option('--server <address:port>', 'address of the resolver (default: that of the running one)')
    .addOption(root)
    .action(async options => (await import('../commands/resolver/install.ts')).resolverInstall(options))

  example(resolver.command('uninstall'), 'inxt resolver uninstall')
    .description(
      'restore the DNS configuration that was there before the installation, and remove its service',
    )
    .option('--force', 'also replace files that were changed since', false)
    .addOption(root)
    .action(async options => (await import('../commands/resolver/install.ts')).resolverUninstall(options))
}

function addImport(resolver: Command): void {
  example(withJson(resolver.command('import')), 'sudo inxt resolver import AdGuardHome.yaml --dry-run')
    .description('take over the settings of Pi-hole or AdGuard Home, and name what cannot be carried over')
    .argument('<file>', 'Teleporter archive of Pi-hole 5 or 6, or AdGuardHome.yaml')
    .option('--dry-run', 'only show what would change', false)
    .option('--config <file>', "configuration file to change (default: yours, or with sudo the service's)")
    .option('--page <address:port>', 'page of the running resolver (default: that of the configuration)')
    .action(async (file, options) =>
      (await import('../commands/resolver/import.ts')).resolverImport(file, options),
    )
}
