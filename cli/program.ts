// The commands of `inxt` and their options. The code of a command is loaded when the command runs.

import { Argument } from 'commander'
import { completionScript, shells } from './completion.ts'
import { addDomains } from './program/domains.ts'
import { addFeatures } from './program/feature-commands.ts'
import { addLogs, addTrusted } from './program/functions.ts'
import { addGoverning } from './program/governing.ts'
import { addHelp } from './program/help.ts'
import { addKeys } from './program/keys.ts'
import { addNames } from './program/names.ts'
import { addFaucet, addNetworks } from './program/networks.ts'
import { example } from './program/options.ts'
import { addProxy } from './program/proxy.ts'
import { addPublishing, addReceipts } from './program/publish.ts'
import { addResolver } from './program/resolver.ts'
import { addJsonErrors, rootCommand } from './program/root-command.ts'
import { addRules } from './program/rules.ts'
import { addDeny, addDevnet, addDoctor, addEdge, addServe } from './program/servers.ts'
import { addTeams } from './program/team.ts'
import { addWallet } from './program/wallet.ts'

export const program = rootCommand()

program.commandsGroup('Networks:')
addNetworks(program)
addFeatures('networks', program)

program.commandsGroup('Servers:')
addEdge(program)
addDoctor(program)
addDeny(program)

program.commandsGroup('Sites:')
addPublishing(program)
addProxy(program)
addRules(program)
addFeatures('sites', program)

program.commandsGroup('Functions of a site:')
addLogs(program)
addFeatures('functions', program)
addTrusted(program)

program.commandsGroup('Applications and services:')
addFeatures('applications', program)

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
addFeatures('openNetworks', program)
addReceipts(program)
addFaucet(program)
addGoverning(program)

program.commandsGroup('Shell:')
addHelp(program)
example(program.command('completion'), 'inxt completion bash >> ~/.bashrc')
  .description('print a script that completes commands and options with the Tab key')
  .addArgument(new Argument('<shell>', 'your shell').choices(shells))
  .action(shell => void process.stdout.write(completionScript(program, shell)))

program.commands.forEach(addJsonErrors)
