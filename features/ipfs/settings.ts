// Settings of sites that follow a source on IPFS, and of who learns of the network's content.

import { urls } from '../../config/ipfs-settings.ts'
import type { SettingDefinition } from '../../config/setting-definition.ts'

export const settings = {
  'ipfs.intervalMs': {
    default: 60_000,
    unit: 'ms',
    min: 500,
    max: 86_400_000,
    description: 'How often an edge looks for new versions of followed sources, and for changes to announce.',
    advice: 'Raise it if the endpoints of ens.rpc limit your requests.',
  },
  'ipfs.indexers': {
    ...urls,
    description: 'Indexers (IPNI) to which the edge announces the sites that it stores.',
    advice:
      'With https://cid.contact, IPFS nodes can find these sites without a setting. The list becomes public.',
  },
  'ipfs.dnslink': {
    default: 'auto',
    unit: 'switch',
    pattern: /^(auto|always)$/,
    expected: 'auto or always',
    description:
      'Which sites get a DNSLink record. With auto: all if ipfs.indexers is set, or else those that follow a source.',
    advice: 'Choose always if your IPFS nodes have an edge as their router. Use the same value on all edges.',
  },
} as const satisfies Record<string, SettingDefinition>
