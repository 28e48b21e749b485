// Records the commands of a release for test/earlier-spellings.test.ts:
//
//   node test/record-commands.ts CHECKOUT > test/released-commands.txt

import { resolve } from 'node:path'
import type { Command } from 'commander'

/** Everything about the arguments and options of a command that a script depends on. */
export function signatureOf(command: Command): string[] {
  const withDefault = (term: string, value: unknown): string =>
    value === undefined || value === false ? term : `${term}=${JSON.stringify(value)}`
  const positionals = command.registeredArguments.map(({ required, variadic, defaultValue }, index) =>
    withDefault(`${index + 1}${variadic ? '...' : ''}${required ? '!' : ''}`, defaultValue),
  )
  const options = command.options.map(({ flags, mandatory, defaultValue }) => {
    const term = flags.replace(/ <.*?(\.\.\.)?>/, '<$1>').replace(/ \[.*?(\.\.\.)?\]/, '[$1]')
    return withDefault(`${term.replace(', ', ',')}${mandatory ? '!' : ''}`, defaultValue)
  })
  return [...positionals, ...options]
}

function lines(command: Command, name: string): string[] {
  const below = command.commands.flatMap(one => lines(one, `${name} ${one.name()}`))
  return below.length > 0 && command.options.length === 0
    ? below
    : [`${name}: ${signatureOf(command).join(' ')}`, ...below]
}

if (import.meta.main) {
  const { program } = (await import(resolve(process.argv[2]!, 'cli/program.ts'))) as { program: Command }
  console.log(
    '# Release 0.3.0. A number is an argument, ! means required, <> takes a value, = gives the default.',
  )
  console.log(program.commands.flatMap(one => lines(one, one.name())).join('\n'))
}
