// `inxt proxy` and `inxt purge`: an existing server behind the edges.

import { type Command, InvalidArgumentError } from 'commander'
import { Fault } from '../../base/fault.ts'
import { collect, example, onChain, trustOption, withWallet } from './options.ts'
import { publishing, siteArg, skipTrialOption } from './publish.ts'

const proxies = () => import('../commands/proxy/proxy.ts')
const purges = () => import('../commands/proxy/purge.ts')

const withOrigin = 'With an origin:'
const withoutOrigin = 'Without an origin:'

/** An option of the other form would be ignored. */
function refuseOptions(command: Command, group: string): void {
  const given = command.options.find(
    option =>
      option.helpGroupHeading === group && command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (given === undefined) return
  const rule = group === withOrigin ? 'needs the address of the server' : 'does not take an address'
  throw new Fault('input/invalid', `${given.long} ${rule} after the name of the site`, {
    hint: 'To set up a site: inxt proxy NAME ORIGIN. To change one: inxt proxy NAME --url ORIGIN, or --rules FILE.',
  })
}

function concurrencyOf(text: string): number | 'automatic' {
  if (text === 'automatic') return text
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('It must be a whole number above 0, or "automatic".')
}

export function addProxy(program: Command): void {
  const proxy = program
    .command('proxy')
    .optionsGroup(withOrigin)
    .option(
      '--host <host>',
      'Host header for the origin: "origin" for its own, or a name (default: the visitor’s)',
    )
    .option('--tls-name <name>', 'name in the certificate of the origin (default: the host of its URL)')
    .option('--ca <file>', 'certificates in PEM format to trust instead of the public CAs')
    .option('--http2', 'use HTTP/2 to the origin; gRPC always does')
    .option('--fallback <url>', 'failover server, used while those before it are down (repeatable)', collect)
    .option('--check <check>', 'health check of these servers, such as "http:/health status=200", or none')
    .option('--health-path <path>', 'the same as --check http:PATH')
    .option(
      '--shield',
      'let the edge nearest to the origin fetch for all others (default for a new site of a private network)',
    )
    .option('--no-shield', 'let each edge contact the origin itself')
    .option('--folder <folder>', 'also write the files of the site there, to add rules later')
    .option('--replace', 'replace the files and rules that the site has now', false)
    .optionsGroup(withoutOrigin)
    .option('--url <origin>', 'change the server of the site, and keep its other settings')
    .option('--rules <file>', 'new _proxy.json; - is standard input')
    .option('--cache-assets <lifetime>', 'add cache rules for public static files, such as 1h')
    .option('--error-page <file>', 'HTML page for visitors while the origin fails; "" removes it')
    .optionsGroup('Options:')
    .option(
      '--concurrency <requests>',
      'maximum concurrent requests from each edge to the origin, or "automatic" as for a new site',
      concurrencyOf,
    )
    .option(...skipTrialOption)

  example(publishing(proxy).option(...trustOption), 'inxt proxy mysite https://origin.example.com')
    .description('put an existing web server behind the edges; without one, print or change the settings')
    .argument(...siteArg)
    .argument('[origin]', 'URL of the server without a path, or tunnel:NAME (default: print _proxy.json)')
    .action(async (site, origin, options) => {
      refuseOptions(proxy, origin === undefined ? withOrigin : withoutOrigin)
      const commands = await proxies()
      await (origin === undefined
        ? commands.originSettings(site, options)
        : commands.proxy(site, origin, options))
    })

  example(withWallet(onChain(program.command('purge'))), 'inxt purge mysite /news --prefix /blog/')
    .description('remove cached responses of the origins of a site at all edges')
    .argument('<name>', 'name of the site, without suffix')
    .argument('[urls...]', 'URLs or paths; one without a query stands for all its queries')
    .option('--prefix <path>', 'everything that begins with this path (repeatable)', collect)
    .option('--tag <tag>', 'responses with this value in Cache-Tag or Surrogate-Key (repeatable)', collect)
    .option('--all', 'all cached responses of the site', false)
    .action(async (site, urls, options) => (await purges()).purge(site, urls, options))
}
