// The command line that does the same as a dialog. The page only shows it.

import { join } from 'shlex'

export interface CommandRequest {
  /** Words after `inxt`, such as `dns add`. */
  readonly command: string
  readonly arguments?: readonly string[]
  /** A list repeats its option. */
  readonly options?: Readonly<Record<string, string | boolean | readonly string[] | undefined>> | undefined
  /** Address of the edge that the command applies to, on the dashboard's machine. */
  readonly server?: string
}

/** Returns the command line after `inxt`. No argument can be taken for an option. */
function commandArgs({ command, arguments: given = [], options = {} }: CommandRequest): string[] {
  const flags = Object.entries(options).flatMap(([name, value = false]) =>
    typeof value === 'boolean' ? (value ? `--${name}` : []) : [value].flat().map(one => `--${name}=${one}`),
  )
  const args = given.some(one => one.startsWith('-')) ? [...flags, '--', ...given] : [...given, ...flags]
  return [...command.split(' '), ...args]
}

export function lineOf(request: CommandRequest): string {
  return `${request.server === undefined ? '' : 'sudo '}inxt ${join(commandArgs(request))}`
}
