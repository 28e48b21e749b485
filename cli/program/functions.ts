// `inxt logs`, `inxt secret` and `inxt trust`: what a site prints, and what it entrusts to edges.

import type { Command } from 'commander'
import { durationMs, shortDurationMs } from './duration-option.ts'
import {
  addEnvOption,
  changeCopiesOption,
  example,
  granting,
  onChain,
  trustOption,
  wholeNumber,
  withWallet,
} from './options.ts'
import { siteArg } from './publish.ts'

export function addLogs(program: Command): void {
  example(
    granting(program.command('logs')),

    'inxt logs mysite --requests --since 1h',
  )
    .description('show the function logs of your site, or its requests')
    .argument(...siteArg)
    .option('--follow', 'print new lines until Ctrl-C', false)
    .option(
      '--requests',
      'print the requests of visitors at all edges until Ctrl-C, or search past ones',
      false,
    )
    .option('--since <age>', 'with --requests: search this far back, such as 10m, 1h or 2d', durationMs)
    .option('--until <age>', 'with --requests: leave out newer requests', durationMs)
    .option('--id <id>', 'with --requests: find the id of an error page or of X-Inxt-Request-Id')
    .option('--client <address>', 'with --requests: search for an address or a network')
    .option('--status <status>', 'with --requests: search for a status, such as 404 or 5xx')
    .option('--path <prefix>', 'with --requests: search for paths that begin with this')
    .option('--country <code>', 'with --requests: search for a country, such as BR')
    .option('--edge <address>', 'with --requests: search only the log of this edge')
    .option('--slower <time>', 'with --requests: search for a longer wait, such as 500ms', shortDurationMs)
    .option('--limit <count>', 'with --requests: number of past requests to list (default: 100)', wholeNumber)
    .option('--export <format>', 'with --requests: print all stored requests that match, as jsonl or csv')
    .option('--full-addresses', 'with --requests: do not shorten the addresses of visitors', false)
    .action(async (name, options) => (await import('../commands/request-log/logs.ts')).logs(name, options))
}

export function addTrusted(program: Command): void {
  addSecrets(program)

  example(withWallet(onChain(program.command('trust'))), 'inxt trust mysite --edges 192.0.2.1,192.0.2.2')
    .description('show or choose the edges that get the secrets, code, data and keys of a site')
    .argument(...siteArg)
    .option('--edges <list>', "trust only these edges: addresses or keys with commas, or all of today's")
    .action(async (name, options) => (await import('../commands/trust/trust.ts')).trust(name, options))
}

function addSecrets(program: Command): void {
  const secret = program.command('secret').description('set secrets for the functions of a site')
  const keyArg = ['<key>', 'name of the value in `env`, such as API_KEY'] as const
  const yes = ['--yes', 'accept the cost of a new name'] as const
  const preview = ['--preview', 'for previews, which do not get the secrets of the live site', false] as const
  const create = ['--create', 'create the site if it does not exist yet'] as const
  const load = () => import('../commands/secrets/secret.ts')

  example(withWallet(onChain(secret.command('set'))), 'inxt secret set API_KEY mysite < key.txt')
    .description('set a secret, which is read from standard input or a prompt and never shown again')
    .argument(...keyArg)
    .argument(...siteArg)
    .option(...yes)
    .option(...preview)
    .option(...changeCopiesOption)
    .option(...create)
    .option(...trustOption)
    .action(async (key, name, options) => (await load()).secretSet(key, name, options))

  example(withWallet(onChain(secret.command('import'))), 'inxt secret import .env mysite')
    .description('set all values of a file with lines such as API_KEY=value')
    .argument('<file>', 'file such as .dev.vars or .env')
    .argument(...siteArg)
    .option(...yes)
    .option(...preview)
    .option(...changeCopiesOption)
    .option(...create)
    .option(...trustOption)
    .action(async (file, name, options) => (await load()).secretImport(file, name, options))

  example(granting(secret.command('list')), 'inxt secret list mysite')
    .description('list the names of the secrets of a site')
    .argument(...siteArg)
    .action(async (name, options) => (await load()).secretList(name, options))

  example(withWallet(onChain(secret.command('remove'))), 'inxt secret remove API_KEY mysite')
    .description('remove a secret')
    .argument(...keyArg)
    .argument(...siteArg)
    .option(...preview)
    .option(...changeCopiesOption)
    .action(async (key, name, options) => (await load()).secretRemove(key, name, options))

  addEnvOption(secret)
}
