// Settings of the chain: endpoints, contracts, the operator's wallet, and what counts as final.

import {
  beaconBlock,
  beaconNodes,
  endpoints,
  onOff,
  path,
  type SettingDefinition,
} from './setting-definition.ts'

export const chainSettings = {
  'chain.rpc': {
    ...endpoints,
    default: 'http://127.0.0.1:8545',
    pattern: /^https?:\/\/[^\s,]+(,https?:\/\/[^\s,]+)*$|^edge:\/\/[^\s,]+(,edge:\/\/[^\s,]+)*$/,
    expected: 'an http or https URL, or several separated by commas',
    description:
      'Ethereum JSON-RPC endpoints. With several, a majority must agree. On a private network, URLs of its edges.',
    advice: 'Use a node of your own, or at least three endpoints of different providers.',
  },
  'chain.publicRpc': {
    ...endpoints,
    expected: 'http or https URLs, separated by commas, or empty',
    description: 'Ethereum endpoints in the profile that this edge serves publicly.',
    advice: 'Use endpoints without an API key. If it is empty, users of the profile bring their own.',
  },
  'chain.addresses': {
    ...path,
    expected: 'the path of the file that the deployment wrote',
    description: 'File with the addresses of the contracts. An edge does not start without it.',
    advice: 'The contracts determine which network the edge belongs to.',
  },
  'chain.snapshots': {
    ...endpoints,
    expected: 'http or https URLs of edges, separated by commas, or empty',
    description:
      'Edges from which an edge gets the registry at its first start, or if its endpoints lack missed blocks.',
    advice:
      'Every entry is verified on the chain. Set at least three, because a single edge could omit names.',
  },
  'chain.wallet': {
    ...path,
    expected: 'a path; empty for operator.json in the data folder',
    description: 'Wallet that registers the edge on chain. Without the file the edge is not registered.',
    advice: 'An edge that is not registered is not listed in DNS.',
  },
  'chain.owner': {
    default: '',
    unit: 'label',
    pattern: /^(0x[0-9a-fA-F]{40})?$/,
    expected: 'an Ethereum address, or empty for the account of chain.wallet',
    description:
      "Owner of the edge's registration and stake. The wallet on the server then only updates its endpoint.",
    advice: 'Set it to an account whose key is not on the server. See inxt edge authorize.',
  },
  'chain.passphraseFile': {
    ...path,
    expected: 'a path; empty for the environment variable INXT_PASSPHRASE',
    description: 'File with the passphrase of the wallet. An edge never prompts for it.',
    advice: 'Make it readable only by the edge: the passphrase allows spending the funds of the wallet.',
  },
  'chain.stakeInxt': {
    default: 0,
    unit: 'INXT',
    min: 0,
    max: 50_000_000,
    description:
      "Stake with which the edge is registered. Values below the contract's minimum are raised to it.",
    advice: 'Raise it only if the network rewards a higher stake.',
  },
  'chain.pollMs': {
    default: 2000,
    unit: 'ms',
    min: 50,
    max: 60_000,
    description: 'Interval at which endpoints are queried for a new block.',
    advice: 'The default is a sixth of the block time of Ethereum (12 s). Raise it to save requests.',
  },
  'chain.turnMs': {
    default: 20_000,
    unit: 'ms',
    min: 0,
    max: 600_000,
    description:
      'On a known public chain, edges take turns at reading it, and one of them does so at this interval.',
    advice: 'With a node of your own, set 0: the edge then polls by itself, and sees changes sooner.',
  },
  'chain.finalBlocks': {
    default: 96,
    unit: 'blocks',
    min: 0,
    max: 100_000,
    description: 'Number of blocks after which a block counts as final and may be used for a proof.',
    advice:
      'With the default, a known chain is asked for its tag `finalized` instead. Use 0 on a development chain.',
  },
  'chain.undoBlocks': {
    default: 96,
    unit: 'blocks',
    min: 1,
    max: 100_000,
    description: 'Number of recent blocks that can be undone when the chain reorganises.',
    advice:
      'The default is three epochs of Ethereum. On a known rollup, it is raised to cover the same time.',
  },
  'chain.attestedHeaders': {
    ...onOff,
    description:
      'Whether two thirds of the edges in the daily draw may attest block headers while the endpoints fail or lag.',
    advice:
      'Turn it off to trust only your endpoints. Without them, the edge then leaves DNS when a name changes.',
  },
  'chain.beacon': {
    ...beaconNodes,
    description:
      'Beacon nodes of a light client, which verifies block headers by the signatures of validators.',
    advice: 'Set it if you do not trust the endpoints in chain.rpc. Needs chain.checkpoint.',
  },
  'chain.forks': {
    default: '',
    unit: 'list',
    pattern: /^$|^[a-z]{2,20}=\d{1,10}(,[a-z]{2,20}=\d{1,10})*$/,
    expected: 'forks with their epochs, such as gloas=353024, separated by commas, or empty',
    description: 'Hard forks of the beacon chain whose date was set after this release of INXT.',
    advice: 'Leave it empty unless the log names a fork.',
  },
  'chain.checkpoint': {
    ...beaconBlock,
    description: 'Beacon block from which the light client starts.',
    advice: 'Get it from a source that you trust, at the first start and after a week offline.',
  },
} as const satisfies Record<string, SettingDefinition>
