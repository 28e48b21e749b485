// `inxt discovery`: shows the services of a local network below a site, by the edge or the resolver of this machine.

import { stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { type PublishingOptions, sessionOptions } from '../../../cli/commands/publish/publication-options.ts'
import { createTerminal, printJson, quiet } from '../../../cli/terminal.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { readIdentity } from '../../../overlay/io/identity.ts'
import { domainPrefix } from '../../../overlay/records/dns-sd-registration.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { openMachineKey } from '../client/machine-key.ts'
import { admitKey } from '../client/owner-permission.ts'
import { networkOf } from '../client/registration-steps.ts'
import { serviceFolder } from '../client/settings-folder.ts'
import { domainBelow, siteOf } from '../service/instance.ts'
import { type ProxyDomain, proxyFileName, readProxyDomains } from '../service/io/discovery-proxy.ts'
import { refusePrivateIfOpen } from '../service/refuse-private.ts'

interface DiscoveryOptions extends PublishingOptions {
  /** Data folder of an edge on this machine. */
  edge?: string
  allow: string[]
}

/** The program that announces the local network: an edge, or the resolver of this user. */
interface Proxy {
  readonly file: string
  readonly key: string
  readonly what: string
}

async function proxyOf({ edge }: DiscoveryOptions, network: Network): Promise<Proxy> {
  const folder = edge ?? (await devnetEdge(network))
  if (folder === undefined) {
    const identity = await openMachineKey()
    return {
      file: join(serviceFolder(), proxyFileName),
      key: identity.id,
      what: 'inxt resolver on this machine',
    }
  }
  const identity = await readIdentity(join(folder, 'identity.pem'))
  if (identity !== undefined)
    return { file: join(folder, proxyFileName), key: identity.id, what: `the edge in ${folder}` }
  throw new Fault('config/unreadable', `${folder} is not the data folder of an edge`, {
    hint: 'Specify the folder that `inxt edge --data` uses.',
  })
}

/** The first edge of a devnet on this machine. */
async function devnetEdge({ edges, addressesFile }: Network): Promise<string | undefined> {
  if (!edges.some(({ pid }) => pid !== 0)) return undefined
  const folder = join(dirname(dirname(addressesFile)), 'edge-1')
  return stat(folder).then(
    () => folder,
    () => undefined,
  )
}

export async function discoveryEnable(typed: string, options: DiscoveryOptions): Promise<void> {
  if (options.allow.length === 0)
    throw new Fault('input/invalid', 'everybody would see the local devices and their private addresses', {
      hint: 'Name the clients that may see them, such as --allow 198.51.100.0/24, or use --allow all.',
    })
  const network = await findEdges(options)
  const domain = domainBelow(typed, network.suffix)
  domainPrefix(domain)
  const proxy = await proxyOf(options, network)
  const terminal = options.json ? quiet : createTerminal()
  const session = sessionOptions(options, network, terminal)
  const allow = options.allow.includes('all') ? [] : options.allow.map(networkOf)
  if (allow.length > 0) refusePrivateIfOpen(isPrivateNetwork(await addressesOf(network)), network.edges)
  const admission = await admitKey(siteOf(domain), proxy.key, session)
  await change(proxy, domains => [
    ...domains.filter(other => other.domain !== domain),
    { domain, admission, allow },
  ])
  if (options.json) return printJson({ domain, key: proxy.key, file: proxy.file })
  terminal.line(
    `\n  ${proxy.what} shows the services of its local networks below ${domain}.${network.suffix}`,
  )
  terminal.line(`  See them: inxt service list ${domain}\n`)
}

export async function discoveryDisable(typed: string, options: DiscoveryOptions): Promise<void> {
  const network = await findEdges(options)
  const domain = domainBelow(typed, network.suffix)
  const proxy = await proxyOf(options, network)
  await change(proxy, domains => domains.filter(other => other.domain !== domain))
  if (options.json) return printJson({ domain, file: proxy.file })
  createTerminal().line(
    `\n  ${proxy.what} no longer shows its local networks below ${domain}.${network.suffix}.\n`,
  )
}

/** The proxy reads the file again within five seconds. */
async function change(
  { file }: Proxy,
  edit: (domains: readonly ProxyDomain[]) => readonly ProxyDomain[],
): Promise<void> {
  const domains = edit(await readProxyDomains(file))
  await writeWhole(file, `${JSON.stringify({ version: 1, domains }, null, 2)}\n`, { folder: 0o700 })
}
