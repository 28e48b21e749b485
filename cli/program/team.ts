// `inxt team`: teams on open networks.

import { Argument, type Command, Option } from 'commander'
import { example, onChain, repeatable, spending, weakenOption, withWallet, yesOption } from './options.ts'

const teams = () => import('../commands/team/team.ts')

const roles = ['administrator', 'publisher', 'viewer']
const teamHelp = 'address of the team, or a site that it owns'
const memberArg = ['<member>', 'name or address of the member'] as const
const siteOption = repeatable('--site <name>', 'limit the role to this site (default: all sites)')
const someTeam = '0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359'

export function addTeams(program: Command): void {
  const team = program.command('team').description('own sites together, on an open network')

  example(spending(team.command('create')), 'inxt team create ada')
    .description('create a team with your wallet as its administrator')
    .argument('<name>', 'your name in the team')
    .action(async (name, options) => (await teams()).teamCreate(name, options))

  example(withWallet(onChain(team.command('move'))), `inxt team move ${someTeam} mysite`)
    .description('give a site of your wallet to a team, with its data and its secrets')
    .argument('<team>', teamHelp)
    .argument('<name>', 'the name, without suffix')
    .option(...yesOption)
    .option(...weakenOption)
    .action(async (to, name, options) =>
      (await import('../commands/team/move.ts')).teamMove(to, name, options),
    )

  example(withWallet(onChain(team.command('join'))), 'inxt team join mysite')
    .description('print the code with which an administrator adds your wallet to a team')
    .argument('<team>', teamHelp)
    .action(async (to, options) => (await teams()).teamJoin(to, options))

  example(spending(team.command('add')), 'inxt team add mysite CODE bob')
    .description('add a member')
    .argument('<team>', teamHelp)
    .argument('<code>', 'what `inxt team join` has printed for the new member')
    .argument('<name>', 'name of the member in the team')
    .addOption(new Option('--role <role>', roles.join(', ')).choices(roles).default('publisher'))
    .option(...siteOption)
    .action(async (to, code, name, options) => (await teams()).teamAdd(to, code, name, options))

  example(spending(team.command('role')), 'inxt team role mysite bob publisher --site mysite')
    .description('change the role or the sites of a member')
    .argument('<team>', teamHelp)
    .argument(...memberArg)
    .addArgument(new Argument('<role>', roles.join(', ')).choices(roles))
    .option(...repeatable('--site <name>', 'limit the member to this site (default: the current sites)'))
    .addOption(new Option('--all-sites', 'give the member all current and future sites').conflicts('site'))
    .action(async (of, member, role, options) => (await teams()).teamRole(of, member, role, options))

  example(spending(team.command('remove')), 'inxt team remove mysite bob')
    .description('remove a member, and revoke the keys that the member created')
    .argument('<team>', teamHelp)
    .argument(...memberArg)
    .action(async (from, member, options) => (await teams()).teamRemove(from, member, options))

  example(withWallet(onChain(team.command('members'))), 'inxt team members mysite')
    .description('list the members of a team')
    .argument('[team]', `${teamHelp} (default: the teams of your wallet)`)
    .action(async (of, options) => (await teams()).teamMembers(of, options))
}
