// What differs between the chains that contracts are deployed to. Chain ids follow EIP-155.

export interface KnownChain {
  /** Name for `--chain`. Only public chains have one. */
  readonly name?: string
  /** Rate-limited endpoint that needs no API key. */
  readonly publicRpc?: string
  readonly blockMs: number
  /** The tag `finalized` names a block that Ethereum's validators cannot revert. */
  readonly hasFinality: boolean
  /** True for OP chains, which charge the fee on top of gas. Arbitrum includes it in the gas estimate. */
  readonly hasLayer1Fee: boolean
  /** Whether finality advances in large steps, as batches become final on Ethereum. */
  readonly isRollup: boolean
}

const ethereum: KnownChain = { blockMs: 12_000, hasFinality: true, hasLayer1Fee: false, isRollup: false }
const optimism: KnownChain = { blockMs: 2_000, hasFinality: true, hasLayer1Fee: true, isRollup: true }
const arbitrum: KnownChain = { blockMs: 250, hasFinality: true, hasLayer1Fee: false, isRollup: true }
const unknown: KnownChain = { ...ethereum, hasFinality: false }

// The endpoints of the rollups are those of their operators, as in the chain definitions of viem of 2026-08-22.
const chains: ReadonlyMap<number, KnownChain> = new Map([
  [1, { ...ethereum, name: 'mainnet', publicRpc: 'https://ethereum-rpc.publicnode.com' }],
  [11_155_111, { ...ethereum, name: 'sepolia', publicRpc: 'https://ethereum-sepolia-rpc.publicnode.com' }],
  [560_048, { ...ethereum, name: 'hoodi', publicRpc: 'https://ethereum-hoodi-rpc.publicnode.com' }],
  [10, { ...optimism, name: 'optimism', publicRpc: 'https://mainnet.optimism.io' }],
  [11_155_420, { ...optimism, name: 'optimism-sepolia', publicRpc: 'https://sepolia.optimism.io' }],
  [8453, { ...optimism, name: 'base', publicRpc: 'https://mainnet.base.org' }],
  [84_532, { ...optimism, name: 'base-sepolia', publicRpc: 'https://sepolia.base.org' }],
  [42_161, { ...arbitrum, name: 'arbitrum', publicRpc: 'https://arb1.arbitrum.io/rpc' }],
  [421_614, { ...arbitrum, name: 'arbitrum-sepolia', publicRpc: 'https://sepolia-rollup.arbitrum.io/rpc' }],
])

/** The chain id of anvil and other development chains. */
export const devnetChainId = 31_337

export const publicChains: readonly (readonly [chainId: number, chain: KnownChain])[] = [...chains]

/** Another chain is treated like Ethereum without the tag `finalized`. */
export function knownChain(chainId: number): KnownChain {
  return chains.get(chainId) ?? unknown
}

/** Ethereum finalises a block within three epochs. */
const reversibleMs = 96 * ethereum.blockMs

/** Returns how many blocks an edge can undo. On a faster chain than Ethereum, they cover at least the same time. */
export function undoBlocksOn(chainId: number, wanted: number): number {
  const { blockMs } = knownChain(chainId)
  return blockMs < ethereum.blockMs ? Math.max(wanted, reversibleMs / blockMs) : wanted
}

/** The built-in chains of private networks have ids that begin with the bytes "INXT". */
export const privateChainIds = { first: 0x494e5854 * 2 ** 20, count: 2 ** 20 } as const

/**
 * Returns whether a network runs on the built-in chain, where nothing costs money and names do not expire. The chain id
 * decides, because transactions are signed for it: a profile cannot make a chain with money look free.
 */
export function isPrivateNetwork({ chainId }: { readonly chainId: number }): boolean {
  return chainId >= privateChainIds.first && chainId < privateChainIds.first + privateChainIds.count
}
