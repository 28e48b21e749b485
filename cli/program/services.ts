// `inxt service`: services that others find below a site.

import type { Command } from 'commander'
import { durationMs } from '../commands/service/parse-duration.ts'
import { collect, copiesOption, example, onNetwork, spending, wholeNumber, withJson } from './options.ts'

const load = () => import('../commands/service/register.ts')
const nameWords = ['<name>', 'name of the service, as people read it'] as const
const domainWords = ['<domain>', 'site, or a domain below it, such as lab.mysite'] as const
const allowWords = [
  '--allow <network>',
  'show it only to clients in this network, such as 198.51.100.0/24; may be repeated',
] as const
const underOption = ['--under <domain>', 'site, or a domain below it, such as lab.mysite'] as const

function changing(command: Command): Command {
  return spending(command)
    .option(...copiesOption)
    .option('--timeout <seconds>', 'time limit for each step without progress', wholeNumber, 120)
}

export function addServices(program: Command): void {
  const service = program
    .command('service')
    .description('register services of this machine below a site, and list those of others')

  example(
    changing(service.command('register')),
    'inxt service register demo --type _http._tcp --port 8000 --under lab.mysite',
  )
    .description('let others find a service of this machine by DNS')
    .argument(...nameWords)
    .requiredOption('--type <type>', 'type of the service, such as _http._tcp or _ipp._tcp')
    .requiredOption('--port <port>', 'port of the service', wholeNumber)
    .requiredOption(...underOption)
    .option(
      '--host <address>',
      'IP address of the service (default: that of this machine); may be repeated',
      collect,
      [],
    )
    .option('--tag <text>', 'text for clients, such as path=/docs; may be repeated', collect, [])
    .option('--subtype <name>', 'subtype, such as _printer; may be repeated', collect, [])
    .option('--weight <number>', 'share of the clients among equally near machines', wholeNumber, 1)
    .option('--check <kind>', 'health check: tcp, udp, http:PATH, script:COMMAND or none (default: tcp)')
    .option(...allowWords, collect, [])
    .option('--lease <duration>', 'time until the registration ends, up to 2d (default: 1d)', durationMs)
    .option('--maintenance', 'register the service, but send it no clients yet', false)
    .option(
      '--keep',
      'keep running, renew the lease, check a private address, and remove the service at the end',
      false,
    )
    .option(
      '--through-edge',
      'for machines behind a router: two edges forward its clients while the command runs',
      false,
    )
    .option(
      '--edge-port <port>',
      'port of a TCP service at the edges (default: derived from its name)',
      wholeNumber,
    )
    .action(async (name, options) => {
      if (!options.throughEdge) return (await load()).serviceRegister(name, options)
      return (await import('../commands/service/register-through-edge.ts')).registerThroughEdge(name, options)
    })

  example(withJson(onNetwork(service.command('list'))), 'inxt service list lab.mysite')
    .description('list the services below a site with their states, nearest first')
    .argument(...domainWords)
    .option('--type <type>', 'only services of this type')
    .action(async (domain, options) => (await load()).serviceList(domain, options))

  example(withJson(onNetwork(service.command('watch'))), 'inxt service watch lab.mysite')
    .description('print the services below a site now and after each change')
    .argument(...domainWords)
    .action(async (domain, options) => (await load()).serviceWatch(domain, options))

  example(changing(service.command('remove')), 'inxt service remove demo --under lab.mysite')
    .description('remove a service, also that of another machine')
    .argument(...nameWords)
    .requiredOption(...underOption)
    .option('--type <type>', 'only the service of this type')
    .option('--host <address>', 'the service at this address, whichever machine registered it')
    .action(async (name, options) => (await load()).serviceRemove(name, options))

  example(changing(service.command('maintenance')), 'inxt service maintenance demo --under lab.mysite')
    .description('take a service out of answers for a while, or bring it back with --end')
    .argument(...nameWords)
    .requiredOption(...underOption)
    .option('--type <type>', 'only the service of this type')
    .option('--end', 'bring the service back', false)
    .action(async (name, options) => (await load()).serviceMaintenance(name, options))
}

export function addDiscovery(program: Command): void {
  const discovery = program
    .command('discovery')
    .description('publish the printers and other services of a local network below a site')
  const edge = [
    '--edge <folder>',
    'data folder of an edge on this machine that answers the queries (default: `inxt resolver` does)',
  ] as const

  example(changing(discovery.command('enable')), 'inxt discovery enable lab.mysite')
    .description('publish what devices announce on the networks of this machine')
    .argument(...domainWords)
    .option(...edge)
    .option(...allowWords, collect, [])
    .action(async (domain, options) =>
      (await import('../commands/discovery.ts')).discoveryEnable(domain, options),
    )

  example(changing(discovery.command('disable')), 'inxt discovery disable lab.mysite')
    .description('stop publishing the networks of this machine')
    .argument(...domainWords)
    .option(...edge)
    .action(async (domain, options) =>
      (await import('../commands/discovery.ts')).discoveryDisable(domain, options),
    )
}
