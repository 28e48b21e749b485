// `inxt rule`: who may visit a site, whatever its version.

import type { Command } from 'commander'
import type { ListFlag } from '../../client/rules/typed-rule.ts'
import { durationMs } from './duration-option.ts'
import { collect, example, onChain, trustOption, wholeNumber, withWallet } from './options.ts'
import { siteArg } from './publish.ts'

const rules = () => import('../commands/rules/rule.ts')
const bans = () => import('../commands/rules/bans.ts')

const nameArg = ['<name>', 'name of the site, without suffix'] as const
const yesOption = ['--yes', 'accept less protection without a prompt', false] as const
const skipTrialOption = [
  '--skip-trial',
  'keep the change even if it breaks pages that worked',
  false,
] as const

const conditions: Record<ListFlag, [value: string, help: string, exceptionHelp: string]> = {
  host: ['<host>', 'host name, or *.example.com', 'host exempt from the rule'],
  path: ['<pattern>', 'path, such as /admin/*', 'path exempt from the rule'],
  query: [
    '<parameter>',
    'name, or name=value; the value may begin or end with *',
    'query parameter that exempts a request',
  ],
  method: ['<method>', 'method, such as POST', 'method exempt from the rule'],
  address: [
    '<address>',
    'address of the visitor, or a network such as 192.0.2.0/24',
    'address or network exempt from the rule',
  ],
  'address-file': ['<file>', 'file with an address or network on each line', 'file with such addresses'],
  country: ['<code>', 'country of the visitor, such as DE', 'country exempt from the rule'],
  'user-agent': [
    '<text>',
    'part of User-Agent, case-insensitive',
    'part of User-Agent that exempts a request',
  ],
  header: [
    '<field>',
    '"Name", or "Name: value"; the value may begin or end with *',
    'header that exempts a request',
  ],
}

export function addRules(program: Command): void {
  const rule = program
    .command('rule')
    .description('block visitors, ask for a password, or show a maintenance page')
  const add = rule.command('add').optionsGroup('Conditions (repeatable; each kind must match):')
  for (const [flag, [value, help]] of Object.entries(conditions))
    add.option(`--${flag} ${value}`, help, collect)
  add.optionsGroup('Exceptions (repeatable; one match is enough):')
  for (const [flag, [value, , help]] of Object.entries(conditions))
    add.option(`--except-${flag} ${value}`, help, collect)
  add
    .optionsGroup('For one action:')
    .option('--skip <action>', 'allow: skip only the rules with this action (repeatable)', collect)
    .option('--page <file>', 'maintenance: HTML file to show')
    .option('--status <status>', 'redirect: 301, 302, 303, 307 or 308 (default: 302)', wholeNumber)
    .option('--keep-path', 'redirect: append the path and query of the request')
    .option(
      '--ban <duration>',
      'limit: ban a client that exceeds the rate for this time, such as 1h',
      durationMs,
    )
    .option(
      '--count-status <status>',
      'limit: count only responses with this status, such as 404 or 4xx (repeatable)',
      collect,
    )
    .option('--form', 'password: ask with a form and set a cookie (default: Basic authentication)')
    .option('--session <duration>', 'password: lifetime of the cookie of --form (default: 7d)', durationMs)
    .option('--secret <name>', 'password: existing secret to use (default: a prompt, or standard input)')
    .option(
      '--copies <count>',
      'password: edges that must store it (default: 2, or 1 with one edge)',
      wholeNumber,
    )
    .option('--copy-header <name>', 'auth: header of the service’s response to forward (repeatable)', collect)
    .option('--service-path <prefix>', 'auth: paths that go to the service itself, such as /oauth2/')
    .option('--sign-in <url>', 'auth: where a 401 redirects to; the URL of the page is appended')
    .optionsGroup('Options:')
    .option('--expires <duration>', 'expire the rule after this time, such as 30m, 2h or 7d', durationMs)
    .option('--note <text>', 'reason for the rule, for `inxt rule list`')
    .option(...trustOption)
    .option(...skipTrialOption)
    .option(...yesOption)

  const actions = 'allow, block, maintenance, redirect, limit, password or auth'
  example(withWallet(onChain(add)), 'inxt rule add mysite block --address 192.0.2.7 --expires 1d')
    .description('apply a rule on every edge; publications and rollbacks do not affect it')
    .argument(...nameArg)
    .argument('<action>', actions)
    .argument('[value]', 'the rate of limit, such as 10/min, or the URL of redirect or auth')
    .action(async (name, action, value, options) => (await rules()).ruleAdd(name, action, value, options))

  example(withWallet(onChain(rule.command('list'))), 'inxt rule list mysite')
    .description('list the rules of a site, including those of its _proxy.json')
    .argument(...siteArg)
    .option('--history', 'list who added and removed rules instead', false)
    .action(async (name, options) => (await rules()).ruleList(name, options))

  example(withWallet(onChain(rule.command('remove'))), 'inxt rule remove mysite maintenance')
    .description('remove a rule from every edge')
    .argument(...nameArg)
    .argument('<rule>', 'id from `inxt rule list`, or the action of the only such rule')
    .option(...skipTrialOption)
    .option(...yesOption)
    .action(async (name, id, options) => (await rules()).ruleRemove(name, id, options))

  example(withWallet(onChain(rule.command('bans'))), 'inxt rule bans mysite')
    .description('list the clients that a limit has banned, at all edges')
    .argument(...siteArg)
    .action(async (name, options) => (await bans()).ruleBans(name, options))

  example(withWallet(onChain(rule.command('unban'))), 'inxt rule unban mysite 192.0.2.7')
    .description('lift bans at every edge')
    .argument(...nameArg)
    .argument('<client>', 'address, network, or all')
    .action(async (name, client, options) => (await bans()).ruleUnban(name, client, options))
}
