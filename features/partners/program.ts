// `inxt partner`: two private networks keep each other online.

import type { Command } from 'commander'
import { example, repeatable } from '../../cli/program/options.ts'
import { administering } from '../../cli/program/private-networks.ts'

const commands = () => import('./commands/partner.ts')

const name = ['<partner>', 'name or id from `inxt partner list`'] as const
const yes = ['--yes', 'continue without a prompt', false] as const

export function networks(program: Command): void {
  const partner = program
    .command('partner')
    .description("keep another team's domains and static sites online")

  example(administering(partner.command('invite')), 'inxt partner invite --disk 2GiB --traffic 50GiB')
    .description('offer space to another team, and print the invitation')
    .option('--disk <size>', 'space for the copies on each edge (default: 5GiB)')
    .option('--traffic <size>', 'traffic of all edges in a month (default: 100GiB)')
    .action(async options => (await commands()).partnerInvite(options))

  example(administering(partner.command('add')), 'inxt partner add INVITATION --domain example.com')
    .description('let a partner serve your domains and their static sites')
    .argument(
      '<invitation>',
      'the invitation, a file that contains it, or a partner whose domains should change',
    )
    .option(...repeatable('--domain <name>', 'domain for the partner (default: all, or its current ones)'))
    .option('--all-domains', 'all domains, including those that you add later')
    .option('--webhook <url>', 'URL that the partner calls if all your servers are down; it sees this URL')
    .option(...yes)
    .action(async (invitation, options) => (await commands()).partnerAdd(invitation, options))

  example(administering(partner.command('list')), 'inxt partner list')
    .description('show the state of each partnership, the age of the copies and the use of the quota')
    .action(async options => (await commands()).partnerList(options))

  example(administering(partner.command('key')), 'inxt partner key cdn.example.net')
    .description('print the recovery key for the backups at a partner, which begin once you have it')
    .argument(...name)
    .option('--replace', 'make a new key; after its first backup, the earlier backups cannot be fetched')
    .option(...yes)
    .action(async (typed, options) => (await commands()).partnerKey(typed, options))

  example(administering(partner.command('quota')), 'inxt partner quota cdn.example.org --traffic 200GiB')
    .description('change the quota of a team that has copies here')
    .argument(...name)
    .option('--disk <size>', 'space for the copies on each edge')
    .option('--traffic <size>', 'traffic of all edges in a month')
    .action(async (typed, options) => (await commands()).partnerQuota(typed, options))

  example(administering(partner.command('take')), 'inxt partner take cdn.example.org')
    .description('after a restore, publish the sites and records that are newer at a partner')
    .argument(...name)
    .option('--discard', 'keep the restored state, and overwrite the newer copies', false)
    .option(...yes)
    .action(async (typed, options) => (await commands()).partnerTake(typed, options))

  example(administering(partner.command('remove')), 'inxt partner remove cdn.example.org')
    .description('end a partnership from either side, or revoke an invitation')
    .argument(...name)
    .option(...yes)
    .action(async (typed, options) => (await commands()).partnerRemove(typed, options))
}
