// `inxt --help`, which fits on one screen, and `inxt help`.

import type { Command } from 'commander'
import { respelled } from '../earlier-releases/spellings.ts'
import { example } from './options.ts'

/** What a team with a private network needs. At most 40 lines of 80 columns. */
export const shortHelp = `Usage: inxt <command> [options]

Serve your sites, applications and domains from your own servers.

Your network:
  network create   create a private network on this server
  network invite   invite a person or another server
  edge join        add this server, with an invitation
  network join     work from this machine, with an invitation
  status           show the state of every server
  doctor           find out what is wrong, and what to do
  dashboard        manage sites and servers in a browser
  edge backup      back up this server to one archive

Sites:
  publish          publish a folder or a project, live or as a preview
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
  domain           serve your own domain, and change its DNS records
  key              create keys for build servers and other programs

Without a server:
  devnet           try a complete network on this machine
  resolver         run a DNS resolver that validates and blocks ads

More:
  help all         list every command
  help <command>   show the options of a command, and an example
  --version        print the version
`

/** A command with subcommands runs something itself if it has options, as `inxt edge` does. */
export const isRunnable = (command: Command): boolean =>
  command.commands.length === 0 || command.options.length > 0

function runnableBelow(command: Command, name = command.name()): [name: string, description: string][] {
  const below = command.commands.flatMap(one => runnableBelow(one, `${name} ${one.name()}`))
  return isRunnable(command) ? [[name, command.description()], ...below] : below
}

function allCommands(program: Command): string {
  const help = program.createHelp()
  help.prepareContext({ helpWidth: process.stdout.isTTY ? process.stdout.columns : 80 })
  const names = program.commands.flatMap(one => runnableBelow(one)).map(([name]) => name)
  const width = Math.max(...names.map(name => name.length))
  const groups = [...Map.groupBy(program.commands, one => one.helpGroup())].map(([title, commands]) => {
    const rows = commands.flatMap(one => runnableBelow(one))
    return [title, ...rows.map(([name, text]) => help.formatItem(name, width, text, help))].join('\n')
  })
  return `Usage: inxt <command> [options]\n\n${groups.join('\n\n')}\n`
}

function printHelp(program: Command, words: readonly string[]): void {
  if (words[0] === 'all') return void process.stdout.write(allCommands(program))
  let command = program
  for (const word of respelled(words)) {
    if (command.commands.length === 0) break
    command = command.commands.find(one => one.name() === word) ?? command.help({ error: true })
  }
  command.outputHelp()
}

export function addHelp(program: Command): void {
  example(program.command('help'), 'inxt help domain claim')
    .description('show the options of a command, or list every command')
    .argument('[command...]', 'words of a command, or all (default: list the usual commands)')
    .action(words => printHelp(program, words))
}
