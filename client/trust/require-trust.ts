// Makes sure that a site of an open network has trusted edges, before a command gives them anything private.
//
// The first such command chooses them. Only `inxt trust` changes them, so a script never adds an edge by running again.

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readRights, scopesOf } from '../access/rights.ts'
import { parseAdmission } from '../domains/give-secrets.ts'
import { findingText, inheritedFinding } from '../edges/dwindling-edges.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { chooseEdges, type TrustChoice } from './choose-edges.ts'
import { requireSignersKept } from './keep-signers.ts'
import { readTrust } from './read-trust.ts'
import { storeTrust } from './store-trust.ts'

export interface TrustRequest extends TrustChoice {
  readonly network: Pick<Network, 'edges'>
  readonly onWarning?: ((text: string) => void) | undefined
}

/** The trusted edges of the sites that a command has asked for, by its chain and the name. */
const known = new WeakMap<object, Map<string, readonly string[]>>()

export interface TrustPlan {
  /** Undefined in a private network. */
  readonly keys?: readonly string[]
  /** Whether the edges have just been chosen. */
  readonly isNew?: boolean
  /** Call it once the name is registered. Faults of `storeTrust`. */
  store(): Promise<void>
}

/** Chooses the edges before anything is spent. Faults: access/denied, and those of `readTrust` and `chooseEdges`. */
export async function planTrust(chain: OpenChain, request: TrustRequest, name: string): Promise<TrustPlan> {
  if (isPrivateNetwork(chain.addresses)) {
    if ((request.edges ?? 'all') === 'all') return { async store() {} }
    throw new Fault('input/invalid', '--edges: a private network trusts all its servers')
  }
  const remember = (keys: readonly string[]): void =>
    void known.set(chain, new Map(known.get(chain)).set(name, keys))
  const trust = await readTrust(chain, request.network.edges, name)
  if (trust !== undefined && (trust.at !== undefined || request.edges === undefined)) {
    if (trust.at === undefined) request.onWarning?.(findingText(inheritedFinding(name, trust.keys.length)))
    else await requireSame(chain, name, trust.keys, request.edges)
    return { keys: trust.keys, store: async () => remember(trust.keys) }
  }
  await requireChooser(chain, name)
  const keys = await chooseEdges(chain, name, request)
  if (trust !== undefined) await requireSignersKept(chain, name, keys)
  const store = async (): Promise<void> => {
    await storeTrust(chain, name, keys, trust)
    remember(keys)
  }
  return { keys, isNew: true, store }
}

/** Works like `planTrust`, for a registered name. Faults: its own, and those of `storeTrust`. */
export async function requireTrust(chain: OpenChain, request: TrustRequest, name: string): Promise<void> {
  await (await planTrust(chain, request, name)).store()
}

/** Returns undefined in a private network. Faults: input/invalid without a list, and those of `readTrust`. */
export async function trustedKeys(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
): Promise<readonly string[] | undefined> {
  if (isPrivateNetwork(chain.addresses)) return undefined
  const keys = known.get(chain)?.get(name) ?? (await readTrust(chain, edges, name))?.keys
  if (keys !== undefined) return keys
  throw new Fault('input/invalid', `${name} has no trusted edges, so no edge has its secrets or data`, {
    hint: `Choose them: inxt trust ${name} --edges LIST`,
  })
}

/** Fault access/denied. */
export async function requireChooser(chain: OpenChain, name: string): Promise<void> {
  const [rights, { address }] = await Promise.all([readRights(chain, name), chain.openWallet()])
  if (rights.isFree) return
  const refusal = rights.refusal(address, 'trust', await scopesOf(chain, name, address))
  if (refusal === undefined) return
  throw new Fault('access/denied', `the trusted edges of ${name} cannot be chosen: ${refusal}`, {
    meaning: 'Nothing was changed.',
    hint: `Its owner chooses them with \`inxt trust ${name} --edges LIST\`.`,
  })
}

async function requireSame(chain: OpenChain, name: string, keys: readonly string[], typed = 'all') {
  const named = parseAdmission(typed)
  if (named === 'all') return
  const trusted = (await listEdges(chain)).filter(({ peerKey }) => keys.includes(peerKey))
  const isNamed = ({ peerKey, addresses }: (typeof trusted)[number]): boolean =>
    named.includes(peerKey) || named.includes(addresses[0]!)
  if (trusted.length === named.length && trusted.every(isNamed)) return
  const present = trusted.map(({ addresses }) => addresses[0]).join(',') || 'edges that have left'
  throw new Fault('input/invalid', `--edges differs from the edges that ${name} trusts: ${present}`, {
    hint: `Leave --edges out, or change the list first: inxt trust ${name} --edges ${typed}`,
  })
}
