// The free Ethereum endpoints that the suite imitates, and the URLs at which endpoints.ts serves them.

export interface EndpointModel {
  /** Blocks in one request for events. */
  readonly rangeMax: number
  /** What happens to requests for events that are more than `depth` blocks old. */
  readonly old?: { readonly depth: number; readonly events: 'refused' | 'omitted' }
}

export const models = {
  mainnet: { rangeMax: 50_000, old: { depth: 128, events: 'refused' } },
  sepolia: { rangeMax: 50_000, old: { depth: 10_000, events: 'omitted' } },
  'base-wide': { rangeMax: 10_000 },
  'base-narrow': { rangeMax: 500 },
} as const satisfies Record<string, EndpointModel>

export type ModelName = keyof typeof models
export const modelNames = Object.keys(models) as ModelName[]

export const chainAddress = '53.1.1.1'
export const nodePort = 8544
export const endpointsPort = 8545
export const blocksPerDay = 43_200

/** All machines share one interface, so the path tells the clients apart. Each has a rate limit and a counter. */
export const endpointUrl = (model: ModelName, client: string, port = endpointsPort): string =>
  `http://${chainAddress}:${port}/${model}/${client}`

export const modelOf = (number: number): ModelName => modelNames[(number + 1) % modelNames.length]!
