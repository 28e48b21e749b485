// Addresses, ports and folders of a devnet, computed before anything starts.
//
// Edge k has the address 127.0.<network>.<k>. On Linux all of 127/8 is loopback, so all edges can use the same ports
// and the addresses in DNS answers work. A second devnet needs another <network> and other ports.

import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import type { Endpoint } from './ports.ts'

export interface DevnetOptions {
  data: string
  edges: number
  dnsPort: number
  httpPort: number
  httpsPort: number
  overlayPort: number
  chainPort: number
  network: number
  /** If this is false, only the first site is published. */
  examples?: boolean
  /** Settings for every edge, as `name=value`. */
  set?: readonly string[]
}

export interface EdgePlan {
  readonly number: number
  readonly address: string
  readonly folder: string
  readonly configFile: string
  readonly logFile: string
}

export interface DevnetPlan extends DevnetOptions {
  readonly rpc: string
  /** Folder of the certificate authority that all edges share. */
  readonly authorityFolder: string
  readonly chainFolder: string
  /** File to which the deployment writes the contract addresses. */
  readonly addressesFile: string
  readonly networkFile: string
  /** Folder with a page for the user's first publication. */
  readonly starterFolder: string
  /** Listen address of the local resolver, for DNS (same port as the edges) and for its page. */
  readonly resolverAddress: string
  /** Port at which sites are served as NAME.localhost. */
  readonly localhostPort: number
  readonly resolverPort: number
  readonly members: readonly EdgePlan[]
}

/** Account of the devnet's mnemonic that deploys, mints and publishes. Account k is the operator of edge k. */
export const publisherAccount = 0

/** Throws Fault config/invalid with one line for each error. */
export function planDevnet(options: DevnetOptions): DevnetPlan {
  const errors: string[] = []
  const within = (flag: string, value: number, min: number, max: number): void => {
    if (value < min || value > max) errors.push(`${flag} must be from ${min} to ${max}, not ${value}`)
  }
  within('--edges', options.edges, 1, 50)
  within('--network', options.network, 0, 255)
  within('--dns-port', options.dnsPort, 1, 65_535)
  within('--http-port', options.httpPort, 1, 65_535)
  within('--https-port', options.httpsPort, 1, 65_535)
  within('--overlay-port', options.overlayPort, 1, 65_535)
  within('--chain-port', options.chainPort, 1, 65_535)
  const tcpPorts = [options.dnsPort, options.httpPort, options.httpsPort, options.overlayPort]
  if (new Set(tcpPorts).size < tcpPorts.length)
    errors.push('--dns-port, --http-port, --https-port and --overlay-port must differ')
  if (errors.length > 0) throw new Fault('config/invalid', errors.join('\n'))
  const members = Array.from({ length: options.edges }, (_, i) => {
    const folder = join(options.data, `edge-${i + 1}`)
    return {
      number: i + 1,
      address: `127.0.${options.network}.${i + 1}`,
      folder,
      configFile: join(folder, 'edge.json'),
      logFile: join(folder, 'edge.log'),
    }
  })
  return {
    ...options,
    rpc: `http://127.0.0.1:${options.chainPort}`,
    authorityFolder: join(options.data, 'authority'),
    chainFolder: join(options.data, 'chain'),
    addressesFile: join(options.data, 'chain', `addresses-${devnetChainId}.json`),
    networkFile: join(options.data, 'network.json'),
    starterFolder: join(options.data, 'mysite'),
    resolverAddress: options.network === 1 ? '127.0.0.1' : `127.0.${options.network}.254`,
    localhostPort: options.httpPort,
    resolverPort: options.dnsPort,
    members,
  }
}

/** macOS has one loopback address. One edge uses it, and leaves the usual ports to the browser and the resolver. */
export function onOneAddress(plan: DevnetPlan): DevnetPlan {
  const address = '127.0.0.1'
  const members = [{ ...plan.members[0]!, address }]
  const httpPort = plan.httpPort + 1
  const dnsPort = plan.dnsPort + 1
  return { ...plan, edges: 1, members, httpPort, dnsPort, resolverAddress: address }
}

/**
 * Returns the settings that let the P-Grid of a small devnet split. A partition splits if it has more edges than two
 * sets of replicas, and too many records. Each record stays on at least two edges, so that one may be killed.
 */
export function pgridSettingsOf({ edges }: Pick<DevnetPlan, 'edges'>): object {
  const replicas = Math.min(5, Math.floor((edges - 1) / 2))
  return replicas < 2 ? {} : { pgrid: { replicas, partitionRecordsMax: 16 } }
}

/** Lists all addresses and ports that the devnet will use. */
export function endpointsOf(plan: DevnetPlan): Endpoint[] {
  const chain = { address: '127.0.0.1', port: plan.chainPort, flag: '--chain-port', udp: false }
  const edges = plan.members.flatMap(({ address }) => [
    { address, port: plan.dnsPort, flag: '--dns-port', udp: true },
    { address, port: plan.dnsPort, flag: '--dns-port', udp: false },
    { address, port: plan.httpPort, flag: '--http-port', udp: false },
    { address, port: plan.httpsPort, flag: '--https-port', udp: false },
    { address, port: plan.overlayPort, flag: '--overlay-port', udp: true },
    { address, port: plan.overlayPort, flag: '--overlay-port', udp: false },
  ])
  return [chain, ...edges]
}
