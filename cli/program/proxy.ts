// `inxt proxy`, `inxt origin`, `inxt purge` and `inxt purge-key`: an existing server behind the edges.

import type { Command } from 'commander'
import { collect, example, onChain, spending, wholeNumber, withWallet } from './options.ts'
import { publishing, siteWords } from './publishing.ts'

const proxies = () => import('../commands/proxy.ts')
const purges = () => import('../commands/purge.ts')

export function addProxy(program: Command): void {
  const name = ['<name>', 'name of the site, without suffix'] as const
  const proxy = program
    .command('proxy')
    .option(
      '--host <host>',
      'Host that the origin receives: "origin" for its own, or a name (default: the visitor’s)',
    )
    .option('--tls-name <name>', 'name in the certificate of the origin (default: the host of its URL)')
    .option('--ca <file>', 'certificates in PEM format to trust instead of the public authorities')
    .option('--http2', 'speak HTTP/2 to the origin; gRPC always does')
    .option('--fallback <url>', 'server that answers while those before it fail (repeatable)', collect)
    .option('--health-path <path>', 'path at which the edges check these servers')
    .option('--shield', 'let the edge nearest to the origin fetch for all others')
    .option('--folder <folder>', 'also write the files of the site there, to add rules later')
    .option('--replace', 'replace the files and rules that the site has now', false)

  example(publishing(proxy), 'inxt proxy mysite https://origin.example.com')
    .description('put an existing web server behind the edges')
    .argument(...name)
    .argument('<origin>', 'scheme, host and optionally port of the server')
    .action(async (site, origin, options) => (await proxies()).proxy(site, origin, options))

  example(publishing(program.command('origin')), 'inxt origin mysite --url https://new.example.com')
    .description('print the _proxy.json of a site, or change its origin or that file and keep the rest')
    .argument(...siteWords)
    .option('--url <origin>', 'scheme, host and optionally port of the new server')
    .option('--rules <file>', 'new _proxy.json; - is standard input')
    .action(async (site, options) => (await proxies()).originSettings(site, options))

  example(withWallet(onChain(program.command('purge'))), 'inxt purge mysite /news --prefix /blog/')
    .description('remove cached responses of the origins of a site at all edges')
    .argument(...name)
    .argument('[urls...]', 'URLs or paths; one without a query stands for all its queries')
    .option('--prefix <path>', 'everything that begins with this path (repeatable)', collect)
    .option('--tag <tag>', 'responses with this value in Cache-Tag or Surrogate-Key (repeatable)', collect)
    .option('--all', 'everything of the site', false)
    .action(async (site, urls, options) => (await purges()).purge(site, urls, options))

  example(spending(program.command('purge-key')), 'inxt purge-key mysite')
    .description(
      'print a key with which an application can purge one site by an HTTP call; see also `inxt key`',
    )
    .argument(...siteWords)
    .option('--days <count>', 'validity of the key, in days', wholeNumber, 365)
    .option('--revoke', 'make all earlier purge keys of the site invalid, by a transaction', false)
    .action(async (site, options) => (await purges()).purgeKey(site, options))
}
