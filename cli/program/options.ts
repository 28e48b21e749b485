// Options that several commands share, and the form of every command's help: description, options with their defaults,
// one example.

import { type Command, Help, InvalidArgumentError, Option } from 'commander'
import { durationIn } from './duration-option.ts'

const networkGroup = 'Network:'
const walletGroup = 'Wallet:'

/** Collects the values of an option that may be repeated. */
export const collect = (value: string, previous: string[] = []): string[] => [...previous, value]

export function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('It must be a whole number.')
  return Number(text)
}

/** Collects URLs of HTTP servers. One value may have several, separated by commas. */
export function collectUrls(text: string, previous: string[]): string[] {
  if (text.split(',').every(url => /^https?:\/\/[^\s?#]+$/.test(url) && URL.canParse(url)))
    return collect(text, previous)
  throw new InvalidArgumentError('It must be a URL that begins with https:// or http://, without a query.')
}

/** Returns the arguments of `option` for one that may be repeated. Its value is a list, which is empty by default. */
export function repeatable(flags: string, description: string) {
  return [flags, `${description}; may be repeated`, collect, [] as string[]] as const
}

/** Adds the example at the end of a command's help. */
export function example(command: Command, ...lines: string[]): Command {
  return command.addHelpText('after', `\nExample:\n${lines.map(line => `  ${line}`).join('\n')}`)
}

export function withJson(command: Command): Command {
  return command.option('--json', 'print the result as JSON', false)
}

/** The options that only this command has come first, those that it shares with many after them. */
export const groupItems: Help['groupItems'] = (_, visible, groupOf) => {
  const rank = (item: (typeof visible)[number]): number => {
    if ([networkGroup, walletGroup].includes(groupOf(item))) return 2
    return item instanceof Option && ['--yes', '--json', '--help'].includes(item.long!) ? 1 : 0
  }
  const ordered = visible.toSorted((a, b) => rank(a) - rank(b))
  return Help.prototype.groupItems(ordered, ordered, groupOf)
}

function add(command: Command, group: string, options: readonly (readonly [string, string])[]): Command {
  for (const [flags, description] of options)
    command.addOption(new Option(flags, description).helpGroup(group))
  return command
}

/** Adds the options that choose a network. client/io/find-network.ts has their precedence. */
export function onNetwork(command: Command): Command {
  return add(command, networkGroup, [
    ['--network <name>', 'network to use: a name, a profile or a folder (default: INXT_NETWORK)'],
    ['--data <folder>', 'data folder of a devnet (default: .inxt)'],
    ['--rpc <url>', 'Ethereum endpoint; more, separated by commas, confirm its block headers'],
  ])
}

/** Adds the options of commands that read a chain. */
export function onChain(command: Command): Command {
  const file = 'file with the contract addresses, written by `inxt network deploy`'
  return withJson(add(onNetwork(command), networkGroup, [['--addresses <file>', file]]))
}

export function withWallet(command: Command): Command {
  return add(command, walletGroup, [
    ['--wallet <file>', 'wallet file (default: the key in INXT_KEY, or your own)'],
    ['--passphrase-file <file>', 'file with the passphrase (default: INXT_PASSPHRASE, or a prompt)'],
  ])
}

export const changeCopiesOption = [
  '--copies <count>',
  'edges that must store the change (default: 2, or 1 in a network of one edge)',
  wholeNumber,
] as const
export const copiesOption = [
  '--copies <count>',
  'edges that must store the version before the name changes (default: 2, or 1 in a network of one edge)',
  wholeNumber,
] as const

export const timeoutOption = [
  '--timeout <seconds>',
  'timeout for each step without progress',
  durationIn(1),
] as const

export const trustOption = [
  '--edges <list>',
  "on an open network, the edges that the site trusts if it has no list yet: addresses or keys, or all of today's",
] as const

export const yesOption = ['--yes', 'accept the cost without a prompt', false] as const

function etherAmount(text: string): string {
  if (/^\d{1,9}(\.\d{1,18})?$/.test(text)) return text
  throw new InvalidArgumentError('It must be an amount of ETH, such as 0.5.')
}

/** In ETH. Pays for a year of an ordinary name at the white paper's price of 300 INXT per ETH. */
const defaultBuyLimit = '0.05'

export const buyLimitOption = [
  '--buy-limit <eth>',
  'with --yes: the most ETH to pay for INXT from the shop; 0 buys nothing',
  etherAmount,
  defaultBuyLimit,
] as const

export const makePublicOption = ['--make-public', 'let a public version replace an encrypted site'] as const

export const weakenOption = [
  '--weaken-protection',
  'continue even if access rules are dropped or relaxed',
] as const

const accountOption = (): Option =>
  new Option(
    '--account <address>',
    'act for this account, such as a Safe; its transactions are printed',
  ).helpGroup(walletGroup)

/** Adds the options of commands that show a grant of the owner to edges. */
export function granting(command: Command): Command {
  return withWallet(onChain(command)).addOption(accountOption())
}

export function printing(command: Command): Command {
  const print = new Option('--print', 'print the transactions as JSON, and send nothing').helpGroup(
    walletGroup,
  )
  return command
    .addOption(print.default(false).implies({ json: true }))
    .addOption(accountOption().implies({ print: true, json: true }))
}

/** Adds the options of commands that send transactions. */
export function spending(command: Command): Command {
  return printing(withWallet(onChain(command))).option(...yesOption)
}

/** Adds the options of commands that can also spend the funds of a team. */
export function spendingFunds(command: Command): Command {
  return spending(command).option(
    '--team <team>',
    'use the funds of this team: its address, or a site that it owns',
  )
}

/** Adds the options of commands that wait until edges store a new version. */
export function storing(command: Command, timeoutS = 120): Command {
  return spending(command)
    .option(...copiesOption)
    .option(...timeoutOption, timeoutS)
}

/** Adds the options of commands about one edge. */
export function onEdge(command: Command): Command {
  return command
    .option('--data <folder>', 'folder for the identity, content and state of the edge')
    .option('--config <file>', 'JSON file with settings (docs/reference/settings.md)')
    .option('--preset <name>', 'default settings: internet or devnet', 'internet')
    .option(...repeatable('--set <name=value>', 'one setting'))
}

export const dropMxOption = ['--drop-mx', 'continue even if a name loses its mail server', false] as const

export const newKeyOption = [
  '--new-key',
  'create new keys even if the served zone has others',
  false,
] as const

/** Adds --env to a command, or to each of its subcommands. */
export function addEnvOption(group: Command): void {
  for (const command of group.commands.length > 0 ? group.commands : [group])
    command.option('--env <name>', 'use the site of this environment, such as mysite-staging')
}
