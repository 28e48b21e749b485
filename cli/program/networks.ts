// Commands about whole networks: choosing, observing and creating them.

import { type Command, Option } from 'commander'
import { example, onNetwork, wholeNumber, withJson, withWallet, yesOption } from './options.ts'
import { addPrivateNetworks } from './private-networks.ts'

const networks = () => import('../commands/network/network.ts')

const publicRpc = [
  '--public-rpc <url>',
  'Ethereum endpoint for the profile that others get (default: yours, unless it has a key)',
] as const

export function addNetworks(program: Command): void {
  const network = program
    .command('network')
    .description('create or join a network, and choose the one that commands use')

  addPrivateNetworks(network)

  example(withJson(network.command('add')), 'inxt network add inxt.example.org')
    .description('add a network after checking that its contracts are on its chain')
    .argument(
      '<source>',
      'URL or file of a profile, domain that publishes one, edge:// URL, or folder of a devnet',
    )
    .option('--name <name>', 'name for the network (default: its suffix)')
    .option('--rpc <url>', 'your own Ethereum endpoint, in place of that in the profile')
    .action(async (source, options) => (await networks()).networkAdd(source, options))

  example(withJson(network.command('list')), 'inxt network list')
    .description('list the added networks; * marks the one in use')
    .action(async options => (await networks()).networkList(options))

  example(network.command('use'), 'inxt network use inxt.example.org')
    .description('choose the network for commands without --network')
    .argument('<name>', 'name of an added network, or devnet')
    .action(async name => (await networks()).networkUse(name))

  example(onNetwork(network.command('show')), 'inxt network show --data .inxt')
    .description('print the profile of a network, for others to add')
    .option(...publicRpc)
    .action(async options => (await networks()).networkShow(options))

  example(withJson(onNetwork(network.command('delegation'))), 'inxt network delegation')
    .description('print the records that delegate the suffix to the edges, for the parent zone')
    .addOption(
      new Option(
        '--check',
        'open network: print the records that must change, and exit with 4 if there are any',
      ).conflicts('update'),
    )
    .option(
      '--update <address>',
      'open network: write the records to this primary server of the parent zone (RFC 2136)',
    )
    .option('--tsig-file <file>', 'TSIG key for --update, in the format of tsig-keygen')
    .option('--roots <addresses>', 'root servers for reading the parent zone (default: the public ones)')
    .action(async options => (await networks()).networkDelegation(options))

  addDeployment(network)

  example(withJson(onNetwork(program.command('status'))), 'inxt status --edge 2')
    .description('show the state of every edge: members, names, content, problems')
    .option(
      '--edge <number>',
      'edge whose view of the other edges is shown (default: the first that answers)',
    )
    .option('--roots <addresses>', 'root servers for the check of the delegation (default: the public ones)')
    .action(async options => (await import('../commands/status.ts')).status(options))

  example(onNetwork(program.command('dashboard')), 'inxt dashboard')
    .description('manage your sites, and monitor the edges of a network, on a local web page')
    .option('--listen <address:port>', 'address of the page', '127.0.0.1:5390')
    .option('--roots <addresses>', 'root servers for the check of domains (default: the public ones)')
    .option('--export <folder>', 'write the page to a folder, to publish it as a site of the network')
    .option(...publicRpc)
    .action(async options => (await import('../commands/dashboard.ts')).dashboard(options))

  example(withJson(onNetwork(program.command('why'))), 'inxt why mysite --country JP')
    .description('explain which edges DNS returns for a site, and why not others')
    .argument('<name>', 'name of the site, or its domain')
    .option('--client <address>', 'address of a client or of its resolver (default: this machine)')
    .option('--country <code>', 'country of a client, such as JP')
    .option('--edge <number>', 'edge that explains its answer (default: the first that answers)')
    .action(async (name, options) => (await import('../commands/selection/why.ts')).why(name, options))
}

export function addFaucet(program: Command): void {
  example(
    withWallet(onNetwork(program.command('faucet'))),
    'inxt faucet --network test --listen 0.0.0.0:8090',
  )
    .description('run a faucet, which gives INXT and ETH of a test network to anyone who asks')
    .option('--listen <address:port>', 'HTTP address', '127.0.0.1:8090')
    .option('--inxt <amount>', 'INXT for each account', '200')
    .option('--eth <amount>', 'ETH for each account', '0.05')
    .action(async options => (await import('../commands/wallet/faucet.ts')).faucet(options))
}

function addDeployment(network: Command): void {
  example(
    withJson(withWallet(network.command('deploy'))),
    'inxt network deploy --rpc http://127.0.0.1:8545 --preset devnet',
  )
    .description(
      'deploy the contracts of an open network, or resume a deployment; for a site, see `inxt publish`',
    )
    .requiredOption('--rpc <url>', 'Ethereum endpoint')
    .option(...publicRpc)
    .option('--out <folder>', 'folder for the contract addresses, one file per chain', 'deployments')
    .option(
      '--preset <name>',
      'contract parameters: production, or devnet (the default on a development chain)',
    )
    .option('--suffix <domain>', 'parent domain of all names, such as inxt.example.org', 'inxt')
    .option('--token <address>', 'use this token as INXT')
    .option('--supply <inxt>', 'create a token with this fixed supply for --holder', wholeNumber)
    .option('--holder <address>', 'account that receives the fixed supply')
    .option(
      '--sale <file>',
      'create a token and sell it; JSON file with dates and terms (docs/reference/contracts.md)',
    )
    .option('--governor <address>', 'account that announces changes of policy')
    .option('--treasury <address>', 'account that spends the rent of names')
    .option('--team <address>', "account that receives the team's share of the sale")
    .option('--company <address>', "account that receives the company's share and the ether of the sale")
    .option('--bounty <address>', 'account that receives the tokens of the bounty programme')
    .option('--large-purchase <eth>', 'purchases above this get the larger bonus', wholeNumber)
    .option('--faucet <url>', 'address of the faucet of a test network, for its profile')
    .option('--replace', 'create new contracts even if the network is deployed', false)
    .option(...yesOption)
    .action(async options => (await import('../commands/contracts/deploy.ts')).deploy(options))
}
