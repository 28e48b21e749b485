// `inxt publish` and the commands for the versions of a site.

import type { Command } from 'commander'
import {
  buyLimitOption,
  collectUrls,
  copiesOption,
  example,
  granting,
  makePublicOption,
  onChain,
  repeatable,
  spending,
  timeoutOption,
  trustOption,
  weakenOption,
  wholeNumber,
  withJson,
  withWallet,
} from './options.ts'

const versions = () => import('../commands/publish/versions.ts')

export const siteArg = ['[name]', 'name of the site, without suffix (default: the one in inxt.json)'] as const

/** Adds the options of commands that wait until the edges have a version. */
export function publishing(command: Command): Command {
  return spending(command)
    .option(...copiesOption)
    .option(...makePublicOption)
    .option(...weakenOption)
    .option(...timeoutOption, 120)
    .option(...buyLimitOption)
}

const verboseOption = ['--verbose', 'print every step, and the details of the result', false] as const

function selecting(command: Command): Command {
  return command
    .option(...verboseOption)
    .option('--drop-earlier', 'take the earlier versions offline, and delete their files', false)
    .option('--hidden', 'include names that begin with a dot, except those that may contain secrets', false)
    .option(...repeatable('--include <path>', 'always publish this file or folder'))
}

export const skipTrialOption = [
  '--skip-trial',
  'go live without the smoke test, even if pages that work now then fail',
  false,
] as const
export const allowOption = repeatable('--allow <check>', 'publish although this check would stop the version')
export const ifLiveOption = [
  '--if-live <version>',
  'ask first, or fail in a script, unless this version is live: its ID, its CID, or none',
] as const
const envOption = ['--env <name>', 'environment of Wrangler or Vercel, or context of Netlify'] as const

export function addPublishing(program: Command): void {
  const publish = program
    .command('publish')
    .option('--preview', 'publish under an address of its own; the site stays as it is', false)
    .option('--production', 'go live even if this is not the production branch of inxt.json')
    .option('--dry-run', 'show what would change and what it would cost, and publish nothing', false)
    .option('--no-build', 'do not run the build command of inxt.json')
    .option(...envOption)
    .option('--encrypt', 'encrypt the site: only people with its link or passphrase can read it', false)
    .option(
      '--new-key',
      'with --encrypt: change the key or passphrase, so that existing links stop working',
      false,
    )
    .option(
      '--reader-passphrase-file <file>',
      'with --encrypt: file with the passphrase for visitors, or their link',
    )
    .option('-m, --message <text>', 'note on this version, for `inxt history`; public except in a team')
    .option('--branch <name>', 'branch of this version or preview (default: the current git branch)')
    .option(...skipTrialOption)
    .option(...allowOption)
    .option('--skip-unsupported', 'publish a project without the parts that edges cannot run', false)
    .option(
      '--gateway <url>',
      'with ipfs://: trustless gateway, in place of the public sources; may be repeated',
      collectUrls,
      [],
    )
    .option(
      '--router <url>',
      'with ipfs://: delegated routing server, in place of the public sources; may be repeated',
      collectUrls,
      [],
    )
    .option(
      ...repeatable(
        '--provider-network <cidr>',
        'with ipfs://: private network in which providers are allowed',
      ),
    )
    .option('--public-code', 'do not encrypt the code of functions and the files that they guard', false)
    .option(...repeatable('--public-value <name>', 'this value of .env may be in public files'))

  example(selecting(publishing(publish)).option(...trustOption), 'inxt publish ./site mysite')
    .description('publish a folder as a site, or as a preview with its own URL')
    .argument(
      '[folder]',
      'folder, CAR file or ipfs://CID (default: the folder in inxt.json, after its build)',
    )
    .argument('[name]', 'name of the site: letters a-z, digits and hyphens (default: the one in inxt.json)')
    .action(async (folder, name, options) =>
      (await import('../commands/publish/publish.ts')).publish(folder, name, options),
    )

  example(withJson(program.command('init')), 'inxt init mysite')
    .description('write inxt.json for this project, so that `inxt publish` needs no arguments')
    .argument('[name]', 'name of the site (default: that of the project)')
    .option('--folder <folder>', 'folder with the built site (default: that of the generator)')
    .option('--build <command>', 'command that builds the folder (default: that of the generator)')
    .option(...envOption)
    .option('--network <name>', 'network of the project')
    .option(
      '--production-branch <name>',
      'git branch that goes live; others become previews (default: the default branch)',
    )
    .option(
      '--workflow <service>',
      'also write a CI workflow with previews of pull requests: github or gitlab',
    )
    .option('--force', 'replace an existing inxt.json or workflow', false)
    .action(async (name, options) => (await import('../commands/project/init.ts')).init(name, options))

  example(program.command('dev'), 'inxt dev ./site')
    .description('serve a site on this machine as edges will, and build and reload it after a change')
    .argument('[folder]', 'folder of the site (default: the one in inxt.json, after its build command)')
    .option('--port <port>', 'port of the server (default: 3000, or the next free one)', wholeNumber)
    .option('--no-build', 'do not run the build command of inxt.json')
    .option(...envOption)
    .action(async (folder, options) => (await import('../commands/project/dev.ts')).dev(folder, options))

  example(granting(program.command('stats')), 'inxt stats mysite --days 7')
    .description('show the traffic, errors and response times of a site, or rank all sites and servers')
    .argument('[names...]', 'names of sites, without suffix (default: the one in inxt.json, or all)')
    .option('--days <count>', 'number of days until today', wholeNumber, 30)
    .option('--details', 'also count by hour, status, cache result and path', false)
    .action(async (names, options) => (await import('../commands/usage/stats.ts')).stats(names, options))

  addVersions(program)
}

function addVersions(program: Command): void {
  const folder = ['--folder <folder>', 'folder with the files, in case no edge stores them any more'] as const

  example(selecting(publishing(program.command('promote'))).option(...folder), 'inxt promote mysite')
    .option(...skipTrialOption)
    .option(...allowOption)
    .description('make a preview the live version of its site')
    .argument('[name]', 'name of the site, or the address of a preview')
    .argument('[version]', 'CID or address of the preview (default: the last one from this machine)')
    .action(async (name, version, options) => (await versions()).promote(name, version, options))

  example(spending(program.command('preview-link')), 'inxt preview-link mysite')
    .description('print links to the previews of a site in a private network, or revoke all its links')
    .argument(...siteArg)
    .option('--revoke', 'revoke all existing links to previews and earlier versions', false)
    .action(async (name, options) =>
      (await import('../commands/publish/preview-link.ts')).previewLink(name, options),
    )

  example(selecting(publishing(program.command('rollback'))).option(...folder), 'inxt rollback mysite 3')
    .option(...ifLiveOption)
    .description('return to an earlier version of a site')
    .argument(...siteArg)
    .argument('[version]', 'number in `inxt history`, ID, CID or address (default: one version further back)')
    .action(async (name, version, options) => (await versions()).rollback(name, version, options))

  example(spending(program.command('unpublish')), 'inxt unpublish mysite')
    .option(...verboseOption)
    .option(...ifLiveOption)
    .description('take a site off the network; the name and its history remain')
    .argument(...siteArg)
    .action(async (name, options) => (await import('../commands/names/name.ts')).unpublishSite(name, options))

  example(withWallet(onChain(program.command('sites'))), 'inxt sites')
    .description('list the sites that you can publish')
    .action(async options => (await versions()).sites(options))

  example(withWallet(onChain(program.command('history'))), 'inxt history mysite')
    .description('list the versions and previews of a site with their addresses')
    .argument(...siteArg)
    .option('--limit <count>', 'number of versions', wholeNumber, 20)
    .option('--previews', 'list the previews only', false)
    .action(async (name, options) => (await versions()).history(name, options))

  example(onChain(program.command('diff')), 'inxt diff mysite ./site')
    .description('list the files that differ between two versions')
    .argument('<before>', 'name of a site, CID, address of a preview, or folder')
    .argument('<after>', 'as above')
    .action(async (before, after, options) => (await versions()).diff(before, after, options))
}

export function addReceipts(program: Command): void {
  const receipt = program
    .command('receipt')
    .description('verify signed statements of edges that they serve a version')

  example(onChain(receipt.command('verify')), 'inxt receipt verify receipts.json')
    .description('check receipts of a publication against the chain')
    .argument('<file>', 'file that `inxt publish` wrote')
    .action(async (file, options) =>
      (await import('../commands/publish/receipt.ts')).receiptVerify(file, options),
    )
}
