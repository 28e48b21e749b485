// Settings of the Ethereum Name Service: where names under .eth are looked up.

import { beaconBlock, beaconNodes, endpoints, type SettingDefinition } from './setting-definition.ts'

export const ensSettings = {
  'ens.rpc': {
    ...endpoints,
    // All are on github.com/DefiLlama/chainlist of 2026-08-22. 1RPC has a new host (commit 06758547 there).
    default: 'https://ethereum-rpc.publicnode.com,https://eth.drpc.org,https://public.1rpc.io/eth',
    pattern: /^https?:\/\/[^\s,]+(,https?:\/\/[^\s,]+)*$/,
    expected: 'an http or https URL, or several separated by commas',
    description:
      'JSON-RPC endpoints of the chain that has ENS. With several, a majority must agree on its newest block.',
    advice:
      'Use a node of your own, or at least three endpoints of different providers. They learn the names.',
  },
  'ens.chainId': {
    default: 1,
    unit: 'count',
    min: 1,
    max: 2 ** 32,
    description: 'Chain ID of the endpoints in ens.rpc.',
    advice: 'Change it for a test network, such as 11155111 for Sepolia.',
  },
  'ens.universalResolver': {
    default: '0xeeeeeeee14d718c2b47d9923deab1335e144eeee',
    unit: 'address',
    pattern: /^0x[0-9a-fA-F]{40}$/,
    expected: 'the address of a contract, 0x and 40 hexadecimal digits',
    description: 'Address of the Universal Resolver of ENS.',
    advice: 'The default is its address on Ethereum and on Sepolia.',
  },
  'ens.beacon': {
    ...beaconNodes,
    description: 'Beacon nodes of a light client for ENS. Names are then proved at the last final block.',
    advice: 'Set it if you do not trust a majority of ens.rpc. Needs ens.checkpoint.',
  },
  'ens.checkpoint': {
    ...beaconBlock,
    description: 'Beacon block from which the light client for ENS starts.',
    advice: 'Get it from a source that you trust, at the first start and after a week offline.',
  },
} as const satisfies Record<string, SettingDefinition>
