// The commands of `inxt` and their options. The code of a command is loaded when the command runs.

import { Argument, Command, type Option } from 'commander'
import { Fault } from '../base/fault.ts'
import { versionText } from '../base/io/version.ts'
import { withoutKeys } from '../base/text/endpoint-url.ts'
import { acceptCallers } from './command-caller.ts'
import { completionScript, shells } from './completion.ts'
import { addDns, addDomains } from './program/domains.ts'
import { addFunctions } from './program/functions.ts'
import { addGoverning } from './program/governing.ts'
import { addHosting } from './program/hosting.ts'
import { addIpfs } from './program/ipfs.ts'
import { addKeys } from './program/keys.ts'
import { addNames } from './program/names.ts'
import { addDeployment, addNetworks } from './program/networks.ts'
import { example, groupItems } from './program/options.ts'
import { addPayments } from './program/payments.ts'
import { addProxy } from './program/proxy.ts'
import { addPublishing } from './program/publishing.ts'
import { addResolver } from './program/resolver.ts'
import { addDeny, addDevnet, addDoctor, addEdge, addServe } from './program/servers.ts'
import { addDiscovery, addServices } from './program/services.ts'
import { addTeams } from './program/teams.ts'
import { addWallet } from './program/wallet.ts'
import { addZones } from './program/zones.ts'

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
  const isForSite = program.args[0] === 'deploy' && !program.args.some(word => word.startsWith('--rpc'))
  const hint = '`inxt deploy` sets up the contracts of a new network. To deploy a site, run `inxt publish`.'
  throw new Fault('input/invalid', withoutKeys(what), isForSite ? { hint } : {})
}

export const program = new Command('inxt')
  .description('Publish sites to a decentralised DNS and CDN edge network, or run its servers.')
  .version(versionText())
  .configureHelp({ groupItems, optionDescription })
  .configureOutput({ outputError: throwUsageError })
  // Options after a subcommand belong to the subcommand, even if its parent has an option of the same name.
  .enablePositionalOptions()
  .addHelpText(
    'after',
    `
First steps:
  inxt devnet                            run a network on this machine, in another terminal
  inxt publish ./site mysite             publish a folder
  inxt publish --preview ./site mysite   look at a change before others see it
  inxt promote mysite                    make the preview the live version
  inxt rollback mysite                   return to the previous version`,
  )

program.commandsGroup('Sites:')
addPublishing(program)
addProxy(program)
addIpfs(program)
addKeys(program)

program.commandsGroup('Functions of a site:')
addFunctions(program)

program.commandsGroup('Names and zones:')
addNames(program)
addTeams(program)
addDomains(program)
addDns(program)
addZones(program)

program.commandsGroup('Services and applications:')
addServices(program)
addDiscovery(program)
addHosting(program)

program.commandsGroup('Payments:')
addWallet(program)
addPayments(program)

program.commandsGroup('Servers:')
addDevnet(program)
addEdge(program)
addResolver(program)
addServe(program)
addDoctor(program)
addDeny(program)

program.commandsGroup('Networks:')
addNetworks(program)
addDeployment(program)
addGoverning(program)

program.commandsGroup('Commands:')
example(program.command('completion'), 'inxt completion bash >> ~/.bashrc')
  .description('print a script that completes commands and options with the Tab key')
  .addArgument(new Argument('<shell>', 'your shell').choices(shells))
  .action(shell => void process.stdout.write(completionScript(program, shell)))

/** Commands without a result in JSON still report their errors so. */
function addJsonErrors(command: Command): void {
  const isRunnable = command.commands.length === 0 || command.options.length > 0
  if (isRunnable && !command.options.some(({ long }) => long === '--json'))
    command.option('--json', 'print an error as JSON')
  command.commands.forEach(addJsonErrors)
}

program.commands.forEach(addJsonErrors)
acceptCallers(program)
