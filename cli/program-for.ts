// Defining all commands takes almost as long as starting Node.js, so an everyday command defines only its own group.

import type { Command } from 'commander'
import { addDomains } from './program/domains.ts'
import { addLogs } from './program/functions.ts'
import { addPublishing } from './program/publish.ts'
import { addJsonErrors, rootCommand } from './program/root-command.ts'
import { addRules } from './program/rules.ts'

export const groupByCommand = new Map([
  ['publish', addPublishing],
  ['promote', addPublishing],
  ['rollback', addPublishing],
  ['history', addPublishing],
  ['sites', addPublishing],
  ['logs', addLogs],
  ['domain', addDomains],
  ['rule', addRules],
])

/** Returns a program that can parse every command line that begins with `firstArgument`. */
export async function programFor(firstArgument = ''): Promise<Command> {
  // An edge keeps the commands in memory while it runs.
  const addGroup =
    firstArgument === 'edge'
      ? (await import('./program/servers.ts')).addEdge
      : groupByCommand.get(firstArgument)
  if (addGroup === undefined) return (await import('./program.ts')).program
  const program = rootCommand()
  addGroup(program)
  program.commands.forEach(addJsonErrors)
  return program
}
