// Commands that found, join and govern a private network.

import { Argument, type Command, Option } from 'commander'
import { usualInvitation } from '../commands/network/usual-invitation.ts'
import { example, onNetwork, repeatable, wholeNumber, withJson, withWallet } from './options.ts'

/** Adds the options of the commands that set up a server. */
function settingUp(command: Command): Command {
  return withJson(command)
    .option('--address <ip>', 'public IPv4 address of the machine (default: found automatically)')
    .option('--ipv6 <ip>', 'public IPv6 address of the machine')
    .option('--listen <ips>', 'addresses where the edge listens (default: found automatically)')
    .option('--as <name>', 'name of this server in the list of members (default: its host name)')
    .option('--data <folder>', 'folder for the identity, content and state of the edge', '/var/lib/inxt')
    .option(
      '--config <file>',
      'settings file (default: /etc/inxt/edge.json, or edge.json in the data folder)',
    )
    .option(...repeatable('--set <name=value>', 'one setting to write to that file'))
    .option('--foreground', 'run the edge in this process, without a user and a service', false)
    .option('--no-start', 'write the files, and neither install a service nor start the edge')
}

/** Adds the options of the commands that act as the edge of this server. */
function asOwnEdge(command: Command): Command {
  return withJson(command)
    .option('--data <folder>', 'data folder of the edge (default: that of the service)')
    .option(
      '--config <file>',
      'its settings file (default: that of the service, or edge.json in the data folder)',
    )
}

const invitation = ['<invitation>', 'the invitation, or a file that contains it'] as const
const member = ['<member>', 'name of the member, address of its edge, or its key'] as const
const yes = ['--yes', 'move names without a prompt', false] as const

export function addEdgeJoin(edge: Command): void {
  example(settingUp(edge.command('join')), 'sudo inxt edge join inxt1_AgAE…')
    .description('make this server an edge of a private network, and start it as a service')
    .argument(...invitation)
    .action(async (typed, options) => (await import('../commands/edge/join.ts')).edgeJoin(typed, options))
}

/** Adds the options for an open network. The options that `command` has already set up a server, so they conflict. */
function onOpenChain(command: Command): Command {
  const ofServer = command.options
    .map(option => option.attributeName())
    .filter(name => !/^(domain|json)$/.test(name))
  const chains = 'base, optimism, arbitrum, mainnet, or a test network such as base-sepolia'
  return withWallet(command)
    .addOption(
      new Option('--chain <name>', `found an open network on this chain: ${chains}`).conflicts(ofServer),
    )
    .option('--rpc <url>', 'with --chain: your Ethereum endpoint (default: a public one)')
    .option('--yes', 'with --chain: accept the cost without a prompt', false)
}

export function addPrivateNetworks(network: Command): void {
  const create = network
    .command('create')
    .requiredOption('--domain <domain>', 'domain below which all sites are, such as cdn.example.org')
    .option('--email <address>', 'contact for the certificate authority')
    .option('--authority <url>', "ACME directory, local or none (default: Let's Encrypt)")
  example(
    onOpenChain(settingUp(create)),
    'sudo inxt network create --domain cdn.example.org --email ops@example.org',
  )
    .description('found a private network with this server as its first edge, or with --chain an open one')
    .action(async options => {
      if ((options.chain ?? options.rpc ?? options.wallet) === undefined)
        return (await import('../commands/network/create.ts')).networkCreate(options)
      return (await import('../commands/network/create-open.ts')).createOpenNetwork(options)
    })

  example(withJson(network.command('join')), 'inxt network join inxt1_AQAE…')
    .description('join a private network as a publisher, and use it for all commands')
    .argument(...invitation)
    .option('--as <name>', 'your name in the list of members (default: user@host)')
    .option('--name <name>', 'name for the network (default: its suffix)')
    .action(async (typed, options) =>
      (await import('../commands/network/join.ts')).networkJoin(typed, options),
    )

  const invitations = () => import('../commands/network/invitations.ts')
  example(asOwnEdge(network.command('invite')), 'sudo inxt network invite publisher --hours 2 --uses 1')
    .description('on the sequencer: print an invitation to the private network')
    .addArgument(new Argument('<role>', 'what the guest becomes').choices(['edge', 'publisher']))
    .option('--hours <count>', 'time for which it is valid', wholeNumber, usualInvitation.hours)
    .option('--uses <count>', 'number of guests who can use it', wholeNumber, usualInvitation.uses)
    .action(async (role, options) => (await invitations()).networkInvite(role, options))

  example(asOwnEdge(network.command('revoke')), 'sudo inxt network revoke 4e6008b0')
    .description('on the sequencer: end an invitation')
    .argument('<invitation>', 'the invitation, or its id from `inxt network members`')
    .action(async (typed, options) => (await invitations()).networkRevoke(typed, options))

  const members = () => import('../commands/network/members.ts')
  example(withJson(onNetwork(network.command('members'))), 'inxt network members')
    .description('list the edges, publishers and open invitations of a private network')
    .action(async options => (await members()).networkMembers(options))

  example(asOwnEdge(network.command('remove')), 'sudo inxt network remove 203.0.113.7')
    .description('on the sequencer: remove an edge or a publisher')
    .argument(...member)
    .option('--names-to <member>', 'heir of the names that the member owns, with their data and domains')
    .option('--stop-transfers', 'go on even if zone transfers use a key that the member made')
    .option('--discard-copies', 'remove an edge even if no other one stores some versions of sites')
    .option(...yes)
    .action(async (typed, options) => (await members()).networkRemove(typed, options))

  example(asOwnEdge(network.command('assign')), 'sudo inxt network assign mysite ada@laptop')
    .description('on the sequencer: give a name to a member, without the key of its owner')
    .argument('<name>', 'name of the site')
    .argument(...member)
    .option(...yes)
    .action(async (name, typed, options) => (await members()).networkAssign(name, typed, options))

  example(asOwnEdge(network.command('take-over')), 'sudo inxt network take-over')
    .description('make the edge of this server the sequencer of its private network')
    .option('--without <addresses>', 'edges that are gone too; changes that only they have are lost')
    .action(async options => (await import('../commands/network/take-over.ts')).networkTakeOver(options))

  example(asOwnEdge(network.command('repair')), 'sudo inxt network repair')
    .description(
      "after a split of the chain: show this edge's own changes, discard them and follow the others",
    )
    .option(...yes)
    .action(async options => (await import('../commands/network/repair.ts')).networkRepair(options))
}
