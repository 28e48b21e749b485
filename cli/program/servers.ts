// `inxt edge` runs an edge of a network. `inxt serve` runs one part of an edge alone, without a chain and other edges.

import { Argument, type Command, Option } from 'commander'
import type { StandaloneHttpOptions } from '../../daemon/standalone/http-server.ts'
import type { StandaloneOptions } from '../../daemon/standalone/name-server.ts'
import { addFeatures } from './feature-commands.ts'
import {
  collect,
  example,
  onEdge,
  onNetwork,
  printing,
  repeatable,
  spending,
  wholeNumber,
  withJson,
  yesOption,
} from './options.ts'
import { addEdgeJoin, addWebServerScripts, sharingServer } from './private-networks.ts'

const registration = () => import('../commands/edge/register.ts')

type ServeOptions = Omit<StandaloneHttpOptions, 'car'>

const servers: readonly (readonly [flags: string, description: string, isRepeated?: boolean])[] = [
  ['--tls-cert <file>', 'certificate chain (PEM)'],
  ['--tls-key <file>', 'private key of the certificate (PEM)'],
]
const domains: typeof servers = [
  ['--domain <name>', 'get and renew a certificate for this domain by ACME; may be repeated', true],
  ['--data <folder>', 'folder for certificates (default: in ~/.cache/inxt)'],
]
const dnsServer: typeof servers = [
  ['--dns <address:port>', 'UDP and TCP address (default: 127.0.0.1:5300); may be repeated', true],
  ['--dot <address:port>', 'address for DNS over TLS; may be repeated', true],
  ['--doh <address:port>', 'address for DNS over HTTPS at /dns-query; may be repeated', true],
  ['--transfer <zone=addresses>', 'secondary servers that may transfer a zone, separated by commas', true],
  ['--tsig-file <file>', 'TSIG keys of secondary servers, written by tsig-keygen'],
  ['--journal <folder>', 'keep the differences between zone versions (IXFR) across restarts'],
  ['--sign-online <folder>', 'key folder of zones that are signed online'],
  ...servers,
]
const httpServer: typeof servers = [
  [
    '--http <address:port>',
    'HTTP address (default: 127.0.0.1:8080; with --domain, port 80); may be repeated',
    true,
  ],
  ['--https <address:port>', 'HTTPS address (default with --domain: port 443); may be repeated', true],
  ...servers,
]
const dnsDomain: typeof servers = [
  ['--domain <name>', 'get and renew the certificate of --dot and --doh for this domain by ACME', true],
  ['--http <address:port>', 'address for ACME challenges (default: port 80 beside --dot and --doh)', true],
  domains[1]!,
]
const gatewayServer: typeof servers = [
  [
    '--domain <name>',
    'domain of the gateway; its certificates are issued through ACME (default: localhost)',
    true,
  ],
  ['--allow <name>', 'serve only this name, *.name, IPNS key or CID; may be repeated', true],
  ['--dns <address:port>', 'address for the challenges of wildcard certificates; may be repeated', true],
  ['--data <folder>', 'folder for certificates and the cache (default: in ~/.cache/inxt)'],
]
const settings: typeof servers = [
  ['--config <file>', 'JSON file with settings (docs/reference/settings.md)'],
  ['--set <name=value>', 'one setting; may be repeated', true],
]

function withOptions(command: Command, options: typeof servers): Command {
  for (const [flags, description, isRepeated] of options) {
    const option = new Option(flags, description)
    command.addOption(isRepeated ? option.argParser(collect).default([]) : option)
  }
  return command
}

async function serveHttp(options: ServeOptions & Partial<StandaloneHttpOptions>): Promise<void> {
  const { serveHttpStandalone } = await import('../../daemon/standalone/http-server.ts')
  await serveHttpStandalone({ ...options, car: options.car ?? [] })
}

async function serveDns(options: StandaloneOptions): Promise<void> {
  const { serveDnsStandalone } = await import('../../daemon/standalone/name-server.ts')
  await serveDnsStandalone(options)
}

export function addServe(program: Command): void {
  const serve = program
    .command('serve')
    .description(
      'run a single server without a network: DNS, files, a caching proxy, CAR files, or a gateway',
    )

  example(
    withOptions(serve.command('dns'), [...dnsServer, ...dnsDomain, ...settings]),
    'inxt serve dns example.com=example.com.zone',
  )
    .description('serve zone files as an authoritative name server; changed files are reloaded')
    .argument('<name=file...>', 'name of each zone and its zone file')
    .action((zone, options) => serveDns({ ...options, zone }))

  example(
    withOptions(serve.command('files'), [...httpServer, ...domains, ...settings]),
    'inxt serve files ./site',
  )
    .description('serve a folder as it will look after `inxt publish`')
    .argument('<folder>', 'folder of the site')
    .action((site, options) => serveHttp({ ...options, site }))

  example(
    withOptions(serve.command('proxy'), [...httpServer, ...domains, ...settings]),
    'inxt serve proxy http://127.0.0.1:3000',
  )
    .description('run a caching reverse proxy in front of a web server')
    .argument('<url>', 'URL of the web server, or unix:PATH for its Unix socket')
    .action((origin, options) => serveHttp({ ...options, origin }))

  example(
    withOptions(serve.command('car'), [...httpServer, ...domains, ...settings]),
    'inxt serve car site.car',
  )
    .description('serve the content of CAR files as an IPFS trustless gateway')
    .argument('<file...>', 'CAR files')
    .action((car, options) => serveHttp({ ...options, car }))

  example(
    withOptions(serve.command('gateway'), [...gatewayServer, ...httpServer, ...settings]),
    'inxt serve gateway --domain example.org',
  )
    .description('serve the sites of ENS names, DNSLink domains and CIDs from IPFS, verified and cached')
    .action(({ allow, dns, ...options }) => serveHttp({ ...options, gateway: { allow, dns } }))
}

export function addDoctor(program: Command): void {
  example(withJson(onEdge(program.command('doctor'))), 'inxt doctor --data /var/lib/inxt')
    .description('check whether visitors are served and changes can be made, and on a server also its edge')
    .argument(
      '[site]',
      'a site, a domain or a host (default: a sample of the sites, and the edge of this machine)',
    )
    .option('--network <name>', 'network to check')
    .option('--roots <addresses>', 'root servers for the check of the delegation (default: the public ones)')
    .option(
      '--resolver [address:port]',
      'check the running resolver with this page instead (default: 127.0.0.1:5380)',
    )
    .action(async (site, options) => (await import('../commands/doctor.ts')).doctor(site, options))
}

export function addDeny(program: Command): void {
  const deny = program
    .command('deny')
    .description('refuse names, domains and CIDs at the edge of this server')
  const rule = ['<rule>', 'a name, a domain, a CID, or a path such as /ipns/example.com/photos*'] as const
  const load = () => import('../commands/content/deny.ts')

  example(withJson(onEdge(deny.command('list'))), 'sudo inxt deny list')
    .description('list the rules of this edge, and the other lists that it follows')
    .action(async options => (await load()).denyList(options))

  example(withJson(onEdge(deny.command('add'))), 'sudo inxt deny add badsite --reason phishing')
    .description('answer requests for this content with status 451, and delete it from this edge')
    .argument(...rule)
    .option('--reason <text>', 'note for the operators of this edge')
    .action(async (typed, options) => (await load()).denyAdd(typed, options))

  example(withJson(onEdge(deny.command('remove'))), 'sudo inxt deny remove badsite')
    .description('remove a rule')
    .argument(...rule)
    .action(async (typed, options) => (await load()).denyRemove(typed, options))
}

export function addEdge(program: Command): void {
  const edge = example(
    onEdge(program.command('edge').enablePositionalOptions()),
    'inxt edge --data /var/lib/inxt --config edge.json',
  )
    .description('run an edge: DNS, HTTP and content of a network')
    .action(async options => (await import('../commands/edge/edge.ts')).edge(options))

  addEdgeJoin(edge)
  addWebServerScripts(edge)

  example(
    sharingServer(withJson(onNetwork(edge.command('init')))),
    'inxt edge init /var/lib/inxt --network inxt.example.org --address 203.0.113.7',
  )
    .description('prepare and check this machine for an edge; a second run changes only what is given')
    .argument('<folder>', 'data folder of the edge')
    .option('--config <file>', 'settings file to write (default: edge.json in the data folder)')
    .option('--address <ip>', 'public IPv4 address of the machine (default: a prompt)')
    .option('--listen <ips>', 'addresses where the edge listens, behind NAT')
    .option('--ipv6 <ip>', 'public IPv6 address of the machine')
    .option('--dns-port <port>', 'port of DNS (default: 53)', wholeNumber)
    .option('--http-port <port>', 'port of HTTP (default: 80)', wholeNumber)
    .option('--https-port <port>', 'HTTPS port; 0 turns it off (default: 443)', wholeNumber)
    .option('--overlay-port <port>', 'port for other edges (default: 4001)', wholeNumber)
    .option('--authority <url>', "ACME directory, local or none (default: Let's Encrypt for a public suffix)")
    .action(async (folder, options) =>
      (await import('../commands/edge/init.ts')).edgeInit({ ...options, folder }),
    )

  example(
    printing(withJson(onEdge(edge.command('leave')))),
    'inxt edge leave --data /var/lib/inxt --config edge.json',
  )
    .description('remove the edge from the registry; run again after the unbonding period to get the stake')
    .option('--undo', 'return an edge that has left to the registry', false)
    .option('--discard-copies', 'leave even if no other edge stores some versions of sites')
    .option('--discard-earnings', 'withdraw the stake without collecting what owners still owe')
    .option(...yesOption)
    .action(async options => (await import('../commands/edge/leave.ts')).edgeLeave(options))

  example(withJson(edge.command('uninstall')), 'sudo inxt edge uninstall')
    .description('leave the private network, and delete the service, its user, its settings and its data')
    .option('--data <folder>', 'data folder of the edge', '/var/lib/inxt')
    .option('--config <file>', 'its settings file (default: /etc/inxt/edge.json, or edge.json in --data)')
    .option(
      '--discard-copies',
      'continue even if the edge cannot leave, or has the only copy of something',
      false,
    )
    .option('--yes', 'continue without a prompt, unless something would be lost', false)
    .action(async options => (await import('../commands/edge/uninstall.ts')).edgeUninstall(options))

  example(withJson(edge.command('upgrade')), 'sudo inxt edge upgrade inxt-0.11.1-linux-x64.tar.gz')
    .description('switch the service to a release, save its data, and roll back if it is not healthy')
    .argument('<file>', 'release archive, its unpacked folder, or the npm package')
    .option(
      '--backup-folder <folder>',
      'first write a full backup, with the files of sites, to this folder (with --json: /var/backups/inxt)',
    )
    .option('--skip-backup', 'neither save the data nor write a backup', false)
    .option('--skip-trial', 'skip the smoke test of the edge and its sites', false)
    .action(async (file, options) =>
      (await import('../commands/upgrade/upgrade.ts')).edgeUpgrade(file, options),
    )

  addFeatures('edge', edge)
  addBackup(edge)
  addStakeCommands(edge)
}

function addBackup(edge: Command): void {
  example(
    withJson(onEdge(edge.command('backup'))),
    'inxt edge backup /mnt/backups/inxt --schedule daily --keep 7',
  )
    .description('write the settings, keys and data of an edge to one archive, even while it runs')
    .argument('[file]', 'archive to write, a folder of archives, or - for standard output')
    .option('--pipe <command>', 'shell command that stores the archive from its standard input')
    .addOption(
      new Option('--schedule <when>', 'repeat the backup with a systemd timer').choices([
        'hourly',
        'daily',
        'weekly',
        'off',
      ]),
    )
    .option(
      '--keep <count>',
      'keep only the newest archives in the folder (default with --schedule: 7)',
      wholeNumber,
    )
    .option('--no-content', 'leave out the files of sites and the objects in buckets')
    .option('--encrypt', 'encrypt the archive with the recovery keys of `inxt partner key`')
    .addOption(
      new Option('--partner <name>', 'store an encrypted backup at this partner now').conflicts([
        'pipe',
        'schedule',
        'keep',
        'content',
      ]),
    )
    .action(async (file, options) =>
      (await import('../commands/backups/backup.ts')).edgeBackup(file, options),
    )

  example(withJson(edge.command('repair')), 'sudo inxt edge repair --from inxt-backup.tar.gz')
    .description('list the damaged data of this server, restore it from a backup, or discard it')
    .option('--data <folder>', 'data folder of the edge', '/var/lib/inxt')
    .option('--from <file>', 'backup from which only the damaged data is restored, or - for standard input')
    .addOption(new Option('--accept-loss', 'continue without the damaged data').conflicts('from'))
    .option('--yes', 'do not ask for confirmation', false)
    .action(async options => (await import('../commands/edge/repair.ts')).edgeRepair(options))

  const archive = 'archive that `inxt edge backup` wrote, or - for standard input'
  example(withJson(edge.command('contents')), 'inxt edge contents inxt-backup.tar.gz')
    .description('check a backup, and list its sites, databases, buckets, volumes and zones')
    .argument('<file>', archive)
    .action(async (file, options) =>
      (await import('../commands/backups/extract.ts')).edgeContents(file, options),
    )

  example(
    withJson(edge.command('extract')),
    'inxt edge extract inxt-backup.tar.gz database shop/main main.sql',
  )
    .description('extract one site, database, bucket, volume or zone from a backup, without starting an edge')
    .argument('<file>', archive)
    .addArgument(
      new Argument('<kind>', 'site, database, bucket, volume or zone').choices([
        'site',
        'database',
        'bucket',
        'zone',
        'volume',
      ]),
    )
    .argument('<name>', 'name as `inxt edge contents` lists it')
    .argument('<output>', 'new file, or new folder for a site or bucket')
    .action(async (...[file, kind, name, output, options]) =>
      (await import('../commands/backups/extract.ts')).edgeExtract(file, { kind, name, output }, options),
    )

  example(withJson(edge.command('restore')), 'inxt edge restore inxt-backup.tar.gz --address 203.0.113.8')
    .description('unpack a backup on a machine without an edge, and start the service')
    .argument('[file]', archive)
    .addOption(
      new Option('--partner <name>', 'fetch the backup and the newest state from this partner').conflicts(
        'beforeUpgrade',
      ),
    )
    .option('--key <file>', 'file with the recovery key (default with --partner: a prompt)')
    .option('--skip <count>', 'pass over this many of the newest backups at the partner', wholeNumber)
    .option(
      '--weaken-protection',
      'continue even if a partner knows of later changes, such as removed members and keys',
    )
    .option(
      '--original-is-gone',
      'confirm that this is not a test restore; without a file, for an earlier restore or a replaced server',
    )
    .option('--before-upgrade', 'put back the data that the stopped edge in --data saved before its upgrade')
    .option('--data <folder>', 'empty folder for the data', '/var/lib/inxt')
    .option(
      '--config <file>',
      'settings file to write (default: /etc/inxt/edge.json, or edge.json in --data)',
    )
    .option('--address <ip>', 'new public IPv4 address (default in a private network: detected)')
    .option('--listen <ips>', 'addresses where the edge listens, behind NAT')
    .option('--ipv6 <ip>', 'public IPv6 address of the machine')
    .option('--no-start', 'write the files, and do not start the service')
    .action(async (file, options) => {
      if (options.beforeUpgrade) return (await import('../commands/upgrade/go-back.ts')).goBack(file, options)
      return (await import('../commands/backups/restore.ts')).edgeRestore(file, options)
    })
}

/** Commands with which other wallets than the one on the server own or take the stake of an edge. */
function addStakeCommands(edge: Command): void {
  const authorize = onEdge(edge.command('authorize'))
  example(
    authorize,
    'inxt edge authorize 0x90f7… --data /var/lib/inxt --config edge.json > edge.authorization',
  )
    .description('authorize another wallet to own this edge and its stake')
    .argument('<owner>', 'Ethereum address of the owner')
    .action(async (owner, options) => (await registration()).edgeAuthorize(owner, options))

  example(spending(edge.command('register')), 'inxt edge register edge.authorization --wallet owner.json')
    .description(
      "register an edge with its owner's wallet, accept an offered one, or replace the key on its server",
    )
    .argument('<file>', 'output of `inxt edge authorize`')
    .option('--stake <inxt>', 'stake (default: the minimum)', wholeNumber)
    .action(async (file, options) => (await registration()).edgeRegister(file, options))

  example(spending(edge.command('transfer')), 'inxt edge transfer edge.authorization --wallet owner.json')
    .description('offer an edge and its stake to the owner whom it authorized')
    .argument('<file>', 'output of `inxt edge authorize` for the new owner')
    .action(async (file, options) =>
      (await import('../commands/edge/transfer.ts')).edgeTransfer(file, options),
    )

  example(
    spending(edge.command('report')),
    'inxt edge report /var/lib/inxt/evidence/4e6008b01b74e49e-1798000000.json --wallet wallet.json',
  )
    .description('slash the stake of an edge that signed wrong data, for a reward')
    .argument('<file>', 'evidence that an edge wrote to the folder `evidence` below its data folder')
    .action(async (file, options) => (await import('../commands/edge/report.ts')).edgeReport(file, options))
}

export function addDevnet(program: Command): void {
  example(program.command('devnet'), 'inxt devnet --edges 3')
    .description('run a complete network on this machine: a chain, five edges and a published site')
    .option('--data <folder>', 'data folder', '.inxt')
    .option('--edges <count>', 'number of edges', wholeNumber, 5)
    .option('--dns-port <port>', 'DNS port of every edge', wholeNumber, 5300)
    .option('--http-port <port>', 'HTTP port of every edge', wholeNumber, 8080)
    .option('--https-port <port>', 'HTTPS port of every edge', wholeNumber, 8443)
    .option('--overlay-port <port>', 'port of every edge for other edges', wholeNumber, 4001)
    .option('--chain-port <port>', 'port of the local Ethereum chain', wholeNumber, 8545)
    .option('--network <n>', 'address range: the edges use 127.0.<n>.1, 127.0.<n>.2 …', wholeNumber, 1)
    .option(...repeatable('--set <name=value>', 'one setting of every edge'))
    .option('--no-examples', 'publish the site welcome only, and not the guestbook')
    .action(async options => (await import('../commands/devnet.ts')).devnet(options))
}
