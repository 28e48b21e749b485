// `inxt --help`, which fits on one screen, and `inxt help`.

import type { Command } from 'commander'
import { example } from './options.ts'

/** The three uses, then what a team with a private network needs. At most 40 lines of 80 columns. */
export const shortHelp = `INXT is a decentralised DNS and CDN. Its servers are called edges.

Usage: inxt <command> [options]

Three uses:
  domain add       serve a domain's DNS: point its name servers at edges
  resolver         run a DNS resolver that validates and blocks ads
  publish          publish a folder or a project as a site, or as a preview

Your network:
  devnet           try a complete network on this machine
  network create   create a private network on this server
  network invite   invite a person or another server
  edge join        add this server, with an invitation or to an open network
  network join     work from this machine, with an invitation
  status           show the state of every server
  doctor           find out what is wrong, and what to do
  dashboard        manage sites, domains and servers in a browser
  edge backup      back up this server to one archive
  partner          let another team keep your domains and static sites online

Sites and domains:
  dev              try a site on this machine
  sites            list your sites
  history          list the versions of a site
  promote          make a preview the live version
  rollback         return to an earlier version
  logs, stats      show the logs and traffic of a site
  rule             block visitors, ask for a password, or show maintenance
  secret           set the secrets of a site
  db, kv, bucket   read and change the data of a site
  proxy, purge     cache an existing web server, and empty that cache
  app              run an application in containers
  domain           give a site its own domain, and change DNS records
  key              create API tokens for build servers and scripts

More:
  help all         list the commands by subject
  help <command>   show the options of a command, and an example
  --version        print the version
`

/** A command with subcommands runs something itself if it has options, as `inxt edge` does. */
export const isRunnable = (command: Command): boolean =>
  command.commands.length === 0 || command.options.length > 0

/** Left out of `help all`: only systemd runs it. */
const unlistedCommands = ['edge runtime']

const backups = 'Backups:'
const openNetworks = 'Open networks:'
const advanced = 'Advanced (zone files that you sign yourself):'
/** The other sections come first, in the order of their commands. */
const lastSections = [openNetworks, advanced, 'Shell:']

/** Commands that `help all` lists in another section than their parent, with their subcommands. */
const sectionByCommand = new Map([
  ['edge backup', backups],
  ['edge contents', backups],
  ['edge extract', backups],
  ['edge restore', backups],
  ['network deploy', openNetworks],
  ['edge authorize', openNetworks],
  ['edge register', openNetworks],
  ['edge transfer', openNetworks],
  ['edge report', openNetworks],
  ['trust', openNetworks],
  ['domain zone', advanced],
])

interface Row {
  readonly name: string
  readonly description: string
  readonly section: string
}

function rowsOf(command: Command, name: string, parentSection: string): Row[] {
  if (unlistedCommands.includes(name)) return []
  const section = sectionByCommand.get(name) ?? parentSection
  const below = command.commands.flatMap(one => rowsOf(one, `${name} ${one.name()}`, section))
  return isRunnable(command) ? [{ name, description: command.description(), section }, ...below] : below
}

function allCommands(program: Command): string {
  const help = program.createHelp()
  help.prepareContext({ helpWidth: process.stdout.isTTY ? process.stdout.columns : 80 })
  const all = program.commands
    .flatMap(command => rowsOf(command, command.name(), command.helpGroup()))
    .sort((a, b) => lastSections.indexOf(a.section) - lastSections.indexOf(b.section))
  const width = Math.max(...all.map(({ name }) => name.length))
  const sections = [...Map.groupBy(all, row => row.section)].map(([title, rows]) => {
    const lines = rows.map(({ name, description }) => help.formatItem(name, width, description, help))
    return [title, ...lines].join('\n')
  })
  return `Usage: inxt <command> [options]\n\n${sections.join('\n\n')}\n`
}

function printHelp(program: Command, args: readonly string[]): void {
  if (args[0] === 'all') return void process.stdout.write(allCommands(program))
  let command = program
  for (const arg of args) {
    if (command.commands.length === 0) break
    command = command.commands.find(one => one.name() === arg) ?? command.help({ error: true })
  }
  command.outputHelp()
}

export function addHelp(program: Command): void {
  example(program.command('help'), 'inxt help domain claim')
    .description('show the options of a command, or list the commands by subject')
    .argument('[command...]', 'name of a command, or all (default: list the usual commands)')
    .action(args => printHelp(program, args))
}
