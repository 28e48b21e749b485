// `inxt service`: services that others find below a site.

import type { Command } from 'commander'
import { durationMs } from '../../cli/program/duration-option.ts'
import { example, onNetwork, repeatable, storing, wholeNumber, withJson } from '../../cli/program/options.ts'

const discoveries = () => import('./commands/discovery.ts')

const load = () => import('./commands/register.ts')
const nameArg = ['<name>', 'display name of the service'] as const
const domainArg = ['<domain>', 'site, or a domain below it, such as lab.mysite'] as const
const allowOption = repeatable(
  '--allow <network>',
  'show it only to clients in this network, such as 198.51.100.0/24',
)
const underOption = ['--under <domain>', 'site, or a domain below it, such as lab.mysite'] as const

export function applications(program: Command): void {
  addServices(program)
  addDiscovery(program)
}

function addServices(program: Command): void {
  const service = program
    .command('service')
    .description('register services of this machine below a site, and list those of others')

  example(
    storing(service.command('register')),
    'inxt service register demo --type _http._tcp --port 8000 --under lab.mysite',
  )
    .description('let others find a service of this machine by DNS')
    .argument(...nameArg)
    .requiredOption(
      '--type <type>',
      'type of the service, such as _http._tcp; inxt-origin for a site’s tunnel:NAME',
    )
    .option('--port <port>', 'port of the service; required unless --socket is given', wholeNumber)
    .requiredOption(...underOption)
    .option(...repeatable('--host <address>', 'IP address of the service (default: that of this machine)'))
    .option(...repeatable('--tag <text>', 'text for clients, such as path=/docs'))
    .option(...repeatable('--subtype <name>', 'subtype, such as _printer'))
    .option('--weight <number>', 'share of the clients among equally near machines', wholeNumber, 1)
    .option(
      '--check <kind>',
      'health check: tcp, udp, "https:/health status=200", script:COMMAND or none (default: tcp)',
    )
    .option(...allowOption)
    .option('--lease <duration>', 'time until the registration expires, up to 2d (default: 1d)', durationMs)
    .option('--maintenance', 'register the service, but send it no clients yet', false)
    .option(
      '--keep',
      'keep running, renew the lease, check a private address, and remove the service at the end',
      false,
    )
    .option(
      '--through-edge',
      'for machines behind NAT: two edges forward its clients while the command runs',
      false,
    )
    .option(
      '--edge-port <port>',
      'port of a TCP service at the edges (default: derived from its name)',
      wholeNumber,
    )
    .option('--socket <path>', 'with --through-edge: Unix socket of the service, in place of a port')
    .option(
      '--restart-wait <duration>',
      'with --through-edge: how long clients wait while the service restarts, up to 60s',
      durationMs,
    )
    .action(async (name, options) => (await load()).serviceRegister(name, options))

  example(withJson(onNetwork(service.command('list'))), 'inxt service list lab.mysite')
    .description('list the services below a site with their states, nearest first')
    .argument(...domainArg)
    .option('--type <type>', 'only services of this type')
    .action(async (domain, options) => (await load()).serviceList(domain, options))

  example(withJson(onNetwork(service.command('watch'))), 'inxt service watch lab.mysite')
    .description('print the services below a site now and after each change')
    .argument(...domainArg)
    .action(async (domain, options) => (await load()).serviceWatch(domain, options))

  example(storing(service.command('remove')), 'inxt service remove demo --under lab.mysite')
    .description('remove a service, even that of another machine')
    .argument(...nameArg)
    .requiredOption(...underOption)
    .option('--type <type>', 'only the service of this type')
    .option('--host <address>', 'the service at this address, whichever machine registered it')
    .action(async (name, options) => (await load()).serviceRemove(name, options))

  example(storing(service.command('maintenance')), 'inxt service maintenance demo --under lab.mysite')
    .description('take a service out of DNS answers for a while, or bring it back with --end')
    .argument(...nameArg)
    .requiredOption(...underOption)
    .option('--type <type>', 'only the service of this type')
    .option('--end', 'bring the service back', false)
    .action(async (name, options) => (await load()).serviceMaintenance(name, options))
}

function addDiscovery(program: Command): void {
  const discovery = program
    .command('discovery')
    .description('publish the printers and other services of a local network below a site')
  const edge = [
    '--edge <folder>',
    'data folder of an edge on this machine that answers the queries (default: `inxt resolver` does)',
  ] as const

  example(storing(discovery.command('enable')), 'inxt discovery enable lab.mysite --allow 198.51.100.0/24')
    .description('publish what devices announce on the networks of this machine')
    .argument(...domainArg)
    .option(...edge)
    .option(...repeatable('--allow <network>', 'clients that may see the devices: a network, or all'))
    .action(async (domain, options) => (await discoveries()).discoveryEnable(domain, options))

  example(storing(discovery.command('disable')), 'inxt discovery disable lab.mysite')
    .description('stop publishing the networks of this machine')
    .argument(...domainArg)
    .option(...edge)
    .action(async (domain, options) => (await discoveries()).discoveryDisable(domain, options))
}
