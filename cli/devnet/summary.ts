// Output of a running devnet: a table of its edges, and commands to copy.

import { join, relative } from 'node:path'
import type { Network } from '../../client/network-profile.ts'
import type { LocalResolver } from '../../local-resolver/io/local-resolver.ts'
import type { Terminal } from '../terminal.ts'
import type { RunningEdge } from './edges.ts'
import type { DevnetPlan } from './plan.ts'

export interface RunningDevnet {
  readonly network: Network
  readonly edges: readonly RunningEdge[]
  readonly sites: readonly string[]
  readonly resolver: LocalResolver | undefined
  /** Address of the dashboard, if it is running. */
  readonly dashboard: string | undefined
}

export function printGuide(
  terminal: Terminal,
  plan: DevnetPlan,
  { network, sites, resolver, dashboard }: RunningDevnet,
): void {
  const { edges, suffix } = network
  const first = edges[0]!
  const last = edges.at(-1)!
  const host = `welcome.${suffix}`
  // Commands use .inxt by default; any other folder needs --data.
  const data = plan.data === '.inxt' ? '' : ` --data ${relative('.', plan.data) || '.'}`
  const at = `${host}:${last.httpsPort}:${last.address}`
  const authority = relative('.', join(plan.authorityFolder, 'local-authority.pem'))
  terminal.line()
  terminal.table(
    ['edge', 'DNS (UDP, TCP)', 'HTTP', 'HTTPS', 'overlay (UDP, TCP)', 'process'],
    edges.map(edge => [
      `${edge.number}`,
      `${edge.address}:${edge.dnsPort}`,
      `${edge.address}:${edge.httpPort}`,
      `${edge.address}:${edge.httpsPort}`,
      `${edge.address}:${edge.overlayPort}`,
      `${edge.pid}`,
    ]),
  )
  const tries: [what: string, command: string][] = [
    ...(dashboard === undefined ? [] : [['dashboard', dashboard] as [string, string]]),
    ...resolverTries(resolver, host),
    ['query an edge', `dig @${first.address} -p ${first.dnsPort} ${host}`],
    ['show the CID', `dig @${first.address} -p ${first.dnsPort} _dnslink.${host} TXT +short`],
    [
      'download the site',
      `curl --resolve ${host}:${last.httpPort}:${last.address} http://${host}:${last.httpPort}/`,
    ],
    ['with TLS', `curl --cacert ${authority} --resolve ${at} https://${host}:${last.httpsPort}/`],
    ['publish your own', `npx inxt publish ./folder mysite${data}`],
    ['show the state', `npx inxt status${data}`],
    ['pay the edges', `npx inxt account deposit 100${data}`],
    ['kill an edge', `kill -9 ${edges[Math.min(2, edges.length - 1)]!.pid}`],
  ]
  terminal.line()
  for (const [what, command] of tries) {
    terminal.line(`  ${terminal.paint('dim', `${what}:`.padEnd(18))} ${terminal.paint('cyan', command)}`)
  }
  terminal.line()
  const hosts = sites.map(site => `${site}.${suffix}`)
  const { localhostPort } = network
  if (localhostPort !== undefined) {
    const urls = sites.map(site => terminal.paint('cyan', `http://${site}.localhost:${localhostPort}/`))
    terminal.line(`  In a browser: ${urls.join(' or ')}`)
  }
  terminal.line(
    `  To open https://${host}:${first.httpsPort}/, add "${first.address} ${hosts.join(' ')}" to /etc/hosts`,
  )
  terminal.line(`  and import ${authority} as a certificate authority.`)
  terminal.line(`  Ctrl-C stops everything. The next start continues with the state in ${plan.data}.`)
  terminal.line()
}

/** The resolver proves names by the chain, and answers for the rest of the Internet too. */
function resolverTries(resolver: LocalResolver | undefined, host: string): [what: string, command: string][] {
  if (resolver === undefined) return []
  const [, address, port] = /^(.*):(\d+)$/.exec(resolver.listeners.addresses[0]!)!
  const page: [string, string][] =
    resolver.listeners.page === undefined ? [] : [['resolver page', resolver.listeners.page]]
  return [['resolve the site', `dig @${address} -p ${port} ${host}`], ...page]
}
