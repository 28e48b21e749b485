// The command `inxt` itself, to which the other files of this folder add their commands.

import { Command, type Option } from 'commander'
import { Fault } from '../../base/fault.ts'
import { versionText } from '../../base/io/version.ts'
import { withoutKeys } from '../../base/text/endpoint-url.ts'
import { printFailedSteps } from '../failed-steps.ts'
import { isRunnable, shortHelp } from './help.ts'
import { groupItems } from './options.ts'

const keyRows = 'qwertyuiop asdfghjkl zxcvbnm'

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
  const [, word, guesses = ''] =
    /^unknown command '(.*)'(?: \(Did you mean (?:one of )?(.*)\?\))?$/.exec(what) ?? []
  if (word === undefined) throw new Fault('input/invalid', withoutKeys(what))
  const close = guesses.split(', ').filter(name => name !== '' && isTypoOf(name, word))
  const guess =
    close.length > 0 ? ` (Did you mean ${close.length > 1 ? 'one of ' : ''}${close.join(', ')}?)` : ''
  throw new Fault('input/invalid', withoutKeys(`unknown command '${word}'${guess}`))
}

/** Narrows Commander's guesses, which allow three edits. In a short name, even one other letter makes another word. */
function isTypoOf(name: string, word: string): boolean {
  const extra = [...name].reduce((rest, letter) => rest.replace(letter, ''), word.toLowerCase())
  const missing = [...word.toLowerCase()].reduce((rest, letter) => rest.replace(letter, ''), name)
  const isReplaced = extra.length === 1 && missing.length === 1
  const isNextKey = isReplaced && (keyRows.includes(extra + missing) || keyRows.includes(missing + extra))
  return isNextKey || extra.length + missing.length <= 0.4 * name.length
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
