// Settings of IPFS: where content from outside the network comes from.

import { endpoints, type SettingDefinition } from './setting-definition.ts'

export const urls = {
  ...endpoints,
  pattern: /^(https?:\/\/[^\s,?#]+(,https?:\/\/[^\s,?#]+){0,15})?$/,
  expected: 'up to 16 http or https URLs, separated by commas, or empty',
} as const

// The gateways are on the list of github.com/ipfs/public-gateway-checker of 2026-08-21. Those of Shipyard and its
// router lost their operator on 2026-09-30 (ipshipyard.com/blog/2026-the-end-of-ipfs-at-shipyard).
export const ipfsSettings = {
  'ipfs.gateways': {
    ...urls,
    default: 'https://ipfs.filebase.io,https://ipfs.orbitor.dev,https://4everland.io',
    description: 'Trustless gateways from which blocks and IPNS records are fetched, in this order.',
    advice: 'Put an IPFS node of your own first. Gateways need not be honest: everything is verified.',
  },
  'ipfs.routers': {
    ...urls,
    default: 'https://cid.contact',
    description: 'Delegated routing servers (/routing/v1), which know HTTP providers and IPNS records.',
    advice: 'They are asked for providers only if no gateway delivers a block.',
  },
  'ipfs.dnsServers': {
    default: '',
    unit: 'list',
    pattern: /^([\d.:a-fA-F[\]]+(,[\d.:a-fA-F[\]]+){0,7})?$/,
    expected: 'IP addresses with optional ports, separated by commas, or empty',
    description: 'DNS resolvers for DNSLink records. Empty means those of the system.',
    advice: 'A DNSLink is only as reliable as the resolver: use one that validates DNSSEC.',
  },
  'ipfs.timeoutMs': {
    default: 30_000,
    unit: 'ms',
    min: 100,
    max: 600_000,
    description: 'How long a gateway, router or provider may be silent before its request fails.',
    advice:
      'The next source is asked after two seconds in any case. Gateways need time to find rare content.',
  },
} as const satisfies Record<string, SettingDefinition>
