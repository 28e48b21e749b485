// The commands of `inxt` and their options. The code of a command is loaded when the command runs.

import { Argument, Command, type Option, type ParseOptionsResult } from 'commander'
import { Fault } from '../base/fault.ts'
import { versionText } from '../base/io/version.ts'
import { withoutKeys } from '../base/text/endpoint-url.ts'
import { completionScript, shells } from './completion.ts'
import { respelled } from './earlier-releases/spellings.ts'
import { addDomains } from './program/domains.ts'
import { addFunctions } from './program/functions.ts'
import { addGoverning } from './program/governing.ts'
import { addHelp, isRunnable, shortHelp } from './program/help.ts'
import { addHosting } from './program/hosting.ts'
import { addIpfs } from './program/ipfs.ts'
import { addKeys } from './program/keys.ts'
import { addNames } from './program/names.ts'
import { addFaucet, addNetworks } from './program/networks.ts'
import { example, groupItems } from './program/options.ts'
import { addPayments } from './program/payments.ts'
import { addProxy } from './program/proxy.ts'
import { addPublishing, addReceipts } from './program/publishing.ts'
import { addResolver } from './program/resolver.ts'
import { addRules } from './program/rules.ts'
import { addDeny, addDevnet, addDoctor, addEdge, addServe } from './program/servers.ts'
import { addDiscovery, addServices } from './program/services.ts'
import { addTeams } from './program/teams.ts'
import { addWallet } from './program/wallet.ts'

/** Defaults that are false or empty are not worth a mention. */
function optionDescription({ description, defaultValue }: Option): string {
  const isShown =
    typeof defaultValue === 'number' || (typeof defaultValue === 'string' && defaultValue !== '')
  return isShown ? `${description} (default: ${defaultValue})` : description
}

/** An error in the command line is reported like every other error. */
function throwUsageError(text: string): never {
  const what = text
    .trim()
    .replace(/^error: /, '')
    .replaceAll('\n', ' ')
  // On other hosts, `deploy` publishes a site.
  const { typed } = program
  if (typed[0] === 'deploy' && !typed.some(word => word.startsWith('--rpc')))
    throw new Fault('input/invalid', '`inxt deploy` does not publish a site', {
      meaning: 'It is the earlier name of `inxt network deploy`, which needs --rpc and sets up contracts.',
      hint: 'To deploy a site, run `inxt publish FOLDER NAME`. For containers, run `inxt app deploy`.',
    })
  throw new Fault('input/invalid', withoutKeys(what))
}

class Program extends Command {
  /** The words of the latest command line, before earlier spellings are replaced. */
  typed: readonly string[] = []

  override parseOptions(words: string[]): ParseOptionsResult {
    this.typed = words
    return super.parseOptions(respelled(words))
  }

  override helpInformation(): string {
    return shortHelp
  }
}

export const program = new Program('inxt')
  .version(versionText())
  .configureHelp({ groupItems, optionDescription })
  .configureOutput({ outputError: throwUsageError })
  // Options after a subcommand belong to the subcommand, even if its parent has an option of the same name.
  .enablePositionalOptions()

program.commandsGroup('Networks:')
addNetworks(program)

program.commandsGroup('Servers:')
addEdge(program)
addDoctor(program)
addDeny(program)

program.commandsGroup('Sites:')
addPublishing(program)
addProxy(program)
addRules(program)
addIpfs(program)

program.commandsGroup('Functions of a site:')
addFunctions(program)

program.commandsGroup('Applications and services:')
addHosting(program)
addServices(program)
addDiscovery(program)

program.commandsGroup('Domains:')
addDomains(program)

program.commandsGroup('Keys:')
addKeys(program)

program.commandsGroup('On one machine:')
addDevnet(program)
addResolver(program)
addServe(program)

program.commandsGroup('Open networks:')
addNames(program)
addTeams(program)
addWallet(program)
addPayments(program)
addReceipts(program)
addFaucet(program)
addGoverning(program)

program.commandsGroup('Shell:')
addHelp(program)
example(program.command('completion'), 'inxt completion bash >> ~/.bashrc')
  .description('print a script that completes commands and options with the Tab key')
  .addArgument(new Argument('<shell>', 'your shell').choices(shells))
  .action(shell => void process.stdout.write(completionScript(program, shell)))

/** Makes commands without a JSON result still report their errors as JSON. */
function addJsonErrors(command: Command): void {
  if (isRunnable(command) && !command.options.some(({ long }) => long === '--json'))
    command.option('--json', 'print an error as JSON')
  command.commands.forEach(addJsonErrors)
}

program.commands.forEach(addJsonErrors)
