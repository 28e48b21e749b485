// The command `inxt` itself, to which the other files of this folder add their commands.

import { Command, type Option } from 'commander'
import { Fault } from '../../base/fault.ts'
import { versionText } from '../../base/io/version.ts'
import { withoutKeys } from '../../base/text/endpoint-url.ts'
import { printFailedSteps } from '../failed-steps.ts'
import { isRunnable, shortHelp } from './help.ts'
import { groupItems } from './options.ts'

/** Defaults that are false or empty are not worth a mention. */
function optionDescription({ description, defaultValue }: Option): string {
  const isShown =
    typeof defaultValue === 'number' || (typeof defaultValue === 'string' && defaultValue !== '')
  return isShown ? `${description} (default: ${defaultValue})` : description
}

/** An error in the command line is reported like every other error. */
function throwUsageError(text: string, typed: readonly string[]): never {
  const what = text
    .trim()
    .replace(/^error: /, '')
    .replaceAll('\n', ' ')
  // On other hosts, `deploy` publishes a site.
  if (typed[0] === 'deploy')
    throw new Fault('input/invalid', "unknown command 'deploy'", {
      hint: 'To deploy a site, run `inxt publish FOLDER NAME`. For containers, run `inxt app deploy`.',
    })
  if (typed[0] === 'start')
    throw new Fault('input/invalid', "unknown command 'start'", {
      hint: '`inxt devnet` starts a network on this machine, as `npm start` does.',
    })
  throw new Fault('input/invalid', withoutKeys(what))
}

class Program extends Command {
  override helpInformation(): string {
    return shortHelp
  }
}

export function rootCommand(): Command {
  const program = new Program('inxt')
  return (
    program
      .version(versionText())
      .configureHelp({ groupItems, optionDescription })
      .configureOutput({ outputError: text => throwUsageError(text, program.args) })
      .hook('postAction', () => printFailedSteps(Boolean(process.exitCode)))
      // Options after a subcommand belong to the subcommand, even if its parent has an option of the same name.
      .enablePositionalOptions()
  )
}

/** Makes commands without a JSON result still report their errors as JSON. */
export function addJsonErrors(command: Command): void {
  if (isRunnable(command) && !command.options.some(({ long }) => long === '--json'))
    command.option('--json', 'print an error as JSON')
  command.commands.forEach(addJsonErrors)
}
