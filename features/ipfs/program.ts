// `inxt follow` and `inxt key pin`: sites that are published on IPFS.

import type { Command } from 'commander'
import { example } from '../../cli/program/options.ts'
import { ifLiveOption, publishing, siteArg } from '../../cli/program/publish.ts'

const following = () => import('./commands/follow.ts')

export function sites(program: Command): void {
  example(publishing(program.command('follow')), 'inxt follow mysite mysite.eth')
    .description('let the edges publish each new version of an ENS name, a DNSLink or an IPNS key')
    .argument('<name>', 'name of the site, without suffix')
    .argument('[source]', 'ENS name, domain with a DNSLink record, or IPNS key (default: show the state)')
    .option(...ifLiveOption)
    .option('--stop', 'keep the current version, and stop following', false)
    .action(async (name, source, options) => (await following()).follow(name, source, options))
}

export function key(parent: Command): void {
  example(publishing(parent.command('pin')), 'inxt key pin mysite')
    .description('print a key with which IPFS tools publish one site through the Pinning Service API')
    .argument(...siteArg)
    .action(async (name, options) => (await following()).pinKey(name, options))
}
