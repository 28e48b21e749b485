// Commands that found, join and govern a private network.

import { Argument, type Command, Option } from 'commander'
import { usualInvitation } from '../../client/team/usual-invitation.ts'
import { originAddress, webServers } from '../../config/web-server.ts'
import { webhookFormats } from '../../services/notifications/api.ts'
import {
  buyLimitOption,
  example,
  onNetwork,
  repeatable,
  wholeNumber,
  withJson,
  withWallet,
} from './options.ts'

/** Adds the options of the commands that set up a server. */
function settingUp(command: Command): Command {
  return sharingServer(withJson(command))
    .option('--address <ip>', 'public IPv4 address of the machine (default: detected)')
    .option('--ipv6 <ip>', 'public IPv6 address of the machine, or none (default: detected)')
    .option('--listen <ips>', 'addresses where the edge listens (default: detected)')
    .option('--as <name>', 'name of this server in the list of members (default: its host name)')
    .option('--data <folder>', 'folder for the identity, content and state of the edge', '/var/lib/inxt')
    .option(
      '--config <file>',
      'settings file (default: /etc/inxt/edge.json, or edge.json in the data folder)',
    )
    .option(...repeatable('--set <name=value>', 'one setting to write to that file'))
    .option(
      '--hosting',
      'also run applications: install Podman and the service inxt-hosting, and offer the machine',
      false,
    )
    .option('--foreground', 'run the edge in this process, without a user and a service', false)
    .option('--no-start', 'write the files, and neither install a service nor start the edge')
}

export function sharingServer(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--behind <server>',
        'web server that keeps ports 80 and 443; see `inxt edge behind`',
      ).choices(webServers),
    )
    .addOption(
      new Option('--in-front', `allow a web server at ${originAddress} as an origin`).conflicts('behind'),
    )
}

export function addWebServerScripts(edge: Command): void {
  const load = () => import('../web-server/print-script.ts')
  example(
    asOwnEdge(edge.command('behind')),
    'sudo inxt edge behind nginx --domain cdn.example.org > behind.sh',
  )
    .description('print the script that makes a web server pass all hosts but its own to the edge')
    .addArgument(new Argument('<server>', 'the web server on this machine').choices(webServers))
    .option('--domain <domain>', 'suffix of the network (default: that of the edge, once it is set up)')
    .action(async (server, options) => (await load()).edgeBehind(server, options))

  example(withJson(edge.command('in-front-of')), 'sudo inxt edge in-front-of nginx > in-front.sh')
    .description(
      'print the script that sets up an edge in front of a web server, and forwards its hosts to it',
    )
    .addArgument(new Argument('<server>', 'the web server on this machine').choices(['nginx']))
    .argument(
      '[set-up...]',
      'after --: the set-up command, to check that it can work; the script does this too',
    )
    .action(async (_, setUp, options) => (await load()).edgeInFrontOfNginx(setUp, options))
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

/** Adds the options of the commands that an administrator runs on a laptop, or root on a server. */
export function administering(command: Command): Command {
  return withWallet(asOwnEdge(command)).option(
    '--network <name>',
    'network to use as a member (default: the edge of this server, or else as for other commands)',
  )
}

const sites = repeatable('--site <name>', 'limit a publisher or viewer to this site, and not all')
const invitation = ['<invitation>', 'the invitation, or a file that contains it'] as const
const member = ['<member>', 'name of the member, address of its edge, or its key'] as const
const yes = ['--yes', 'continue without a prompt', false] as const

export function addEdgeJoin(edge: Command): void {
  example(settingUp(edge.command('join')), 'sudo inxt edge join inxt1_AgAE…')
    .description(
      'make this server an edge of a network, and start it as a service; a second run picks up new addresses',
    )
    .argument(
      '[invitation]',
      `${invitation[1]}; for an open network, its domain or profile; a server that has joined needs none`,
    )
    .option('--rpc <url>', "open network: Ethereum endpoints, separated by commas (default: the profile's)")
    .option(
      '--yes',
      "without a prompt, replace a private network's edge at this address, or buy the stake of an open one",
      false,
    )
    .option(...buyLimitOption)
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
      new Option('--chain <name>', `create an open network on this chain: ${chains}`).conflicts(ofServer),
    )
    .option('--rpc <url>', 'with --chain: your Ethereum endpoint (default: a public one)')
    .option(
      '--public-rpc <url>',
      'with --chain: endpoint in the profile that others get (default: a public one)',
    )
    .option('--yes', 'with --chain: accept the cost without a prompt', false)
}

export function addPrivateNetworks(network: Command): void {
  const create = network
    .command('create')
    .requiredOption('--domain <domain>', 'parent domain of all sites, such as cdn.example.org')
    .option('--email <address>', 'contact for the certificate authority')
    .option('--authority <url>', "ACME directory, local or none (default: Let's Encrypt)")
    .option(
      '--found-anew',
      'create an empty network, even if the parent zone delegates to the edges of another',
    )
  example(
    onOpenChain(settingUp(create)),
    'sudo inxt network create --domain cdn.example.org --email ops@example.org',
  )
    .description('create a private network with this server as its first edge, or with --chain an open one')
    .action(async options => {
      if ((options.chain ?? options.rpc ?? options.publicRpc ?? options.wallet) === undefined)
        return (await import('../commands/network/create.ts')).networkCreate(options)
      return (await import('../commands/network/create-open.ts')).createOpenNetwork(options)
    })

  example(withJson(network.command('join')), 'inxt network join inxt1_AQAE…')
    .description('join a private network with the role of the invitation, and use it for all commands')
    .argument('<invitation>', 'the invitation or the link for a device, or a file that contains it')
    .option('--as <name>', 'your name in the list of members (default: user@host), or the name of the device')
    .option('--name <name>', 'name for the network (default: its suffix)')
    .action(async (typed, options) =>
      (await import('../commands/network/join.ts')).networkJoin(typed, options),
    )

  addTeamCommands(network)
  addDevices(network)
  addNotify(network)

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

function addDevices(network: Command): void {
  const commands = () => import('../commands/network/devices.ts')
  const device = network
    .command('device')
    .description('sign in on another browser or computer, and revoke it')
  example(administering(device.command('link')), 'inxt network device link')
    .description('print a link that signs in one more device as you, within 15 minutes')
    .option('--for <member>', 'as an administrator: create the link for a member who is locked out')
    .action(async options => (await commands()).deviceLink(options))

  example(administering(device.command('list')), 'inxt network device list')
    .description('list your devices; an administrator sees those of all members')
    .action(async options => (await commands()).deviceList(options))

  example(administering(device.command('revoke')), 'inxt network device revoke phone')
    .description('revoke a device, with the API tokens, invitations and devices that it created')
    .argument('<device>', 'its name or id')
    .option('--keep-linked', 'keep the devices that it linked, if nobody else has had it')
    .action(async (typed, options) => (await commands()).deviceRevoke(typed, options))
}

function addNotify(network: Command): void {
  const commands = () => import('../commands/notifications/notify.ts')
  const notify = network
    .command('notify')
    .description('notify a webhook when the private network needs attention')
  example(administering(notify.command('set')), 'inxt network notify set --webhook https://ntfy.sh/SECRET')
    .description('test a webhook or a heartbeat, and set it for all edges')
    .option('--webhook <url>', 'URL that gets the messages; - reads it from standard input')
    .addOption(
      new Option(
        '--format <name>',
        'format of the messages (default: detected from the URL, or else json)',
      ).choices(webhookFormats),
    )
    .option('--heartbeat <url>', 'URL that is requested each minute while an edge serves; - as above')
    .action(async options => (await commands()).notifySet(options))

  example(administering(notify.command('show')), 'inxt network notify show')
    .description('show the receivers, the reported problems, and failed deliveries')
    .action(async options => (await commands()).notifyShow(options))

  example(administering(notify.command('remove')), 'inxt network notify remove --heartbeat')
    .description('remove the webhook and the heartbeat')
    .option('--webhook', 'remove only the webhook')
    .option('--heartbeat', 'remove only the heartbeat')
    .action(async options => (await commands()).notifyRemove(options))
}

function addTeamCommands(network: Command): void {
  const roles = ['administrator', 'publisher', 'viewer']
  const invitations = () => import('../commands/network/invitations.ts')
  example(administering(network.command('invite')), 'inxt network invite publisher --site shop --uses 1')
    .description('print an invitation to the private network')
    .addArgument(new Argument('<role>', 'role of the guest').choices([...roles, 'edge']))
    .option(...sites)
    .option(...repeatable('--domain <domain>', 'limit the role to this domain, and to the sites of --site'))
    .option('--hours <count>', 'how long it is valid', wholeNumber, usualInvitation.hours)
    .option(
      '--uses <count>',
      `number of guests who can use it (default: ${usualInvitation.uses}, and 1 for an administrator)`,
      wholeNumber,
    )
    .action(async (role, options) => (await invitations()).networkInvite(role, options))

  example(administering(network.command('revoke')), 'inxt network revoke 4e6008b0')
    .description('revoke an invitation')
    .argument('<invitation>', 'the invitation, or its id from `inxt network members`')
    .action(async (typed, options) => (await invitations()).networkRevoke(typed, options))

  const members = () => import('../commands/network/members.ts')
  example(withJson(onNetwork(network.command('members'))), 'inxt network members')
    .description('list the members of a private network with their roles, and the open invitations')
    .action(async options => (await members()).networkMembers(options))

  example(administering(network.command('role')), 'inxt network role ada publisher --site shop --site blog')
    .description('change the role, sites or domains of a member')
    .argument(...member)
    .addArgument(new Argument('<role>', 'the new role').choices(roles))
    .option(...repeatable('--site <name>', 'limit the member to this site (default: the current sites)'))
    .option(...repeatable('--domain <domain>', 'limit the member to this domain, and to the sites of --site'))
    .addOption(
      new Option('--all-sites', 'give the member all current and future sites').conflicts(['site', 'domain']),
    )
    .action(async (typed, role, options) => (await members()).networkRole(typed, role, options))

  example(administering(network.command('assign')), 'inxt network assign mysite ada@laptop')
    .description('give a publisher one more site; before a conversion, make the member its owner')
    .argument('<name>', 'name of the site')
    .argument(...member)
    .option(...yes)
    .action(async (name, typed, options) => (await members()).networkAssign(name, typed, options))

  example(administering(network.command('remove')), 'inxt network remove ada@laptop')
    .description('remove a person or an edge; sites and domains stay, and its keys are revoked')
    .argument(...member)
    .option('--keep-keys', 'make the keys and API tokens that the member created yours')
    .option('--names-to <member>', 'publisher who gets the sites of the member')
    .option('--stop-transfers', 'continue even if zone transfers use a key that the member created')
    .option('--discard-copies', 'remove an edge even if no other one stores some versions of sites')
    .option(...yes)
    .action(async (typed, options) =>
      (await import('../commands/network/remove.ts')).networkRemove(typed, options),
    )

  example(administering(network.command('replace-keys')), 'inxt network replace-keys')
    .description('after a theft: replace the keys that a removed server had, and list what you must replace')
    .argument('[server]', 'name or key of the removed server (default: the last one)')
    .option(...yes)
    .action(async (server, options) =>
      (await import('../commands/network/replace-keys.ts')).networkReplaceKeys(server, options),
    )

  example(withWallet(withJson(onNetwork(network.command('history')))), 'inxt network history mysite')
    .description('list the changes and the problems of a private network, newest first')
    .argument('[subject]', 'a site, a domain, a member, a device or a key (default: everything)')
    .option('--limit <count>', 'number of changes', wholeNumber, 30)
    .action(async (subject, options) =>
      (await import('../commands/network/history.ts')).networkHistory(subject, options),
    )
}
