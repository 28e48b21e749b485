// Wraps the functions that the package exports.

import { explainOldNode } from './io/old-node.ts'
import type { Network } from './network/network-profile.ts'

/** Loads a function at its first call, because wallets, projects and the encrypted channel are slow to load. */
export function lazy<Module, Name extends keyof Module>(
  load: () => Promise<Module>,
  name: Name,
): Module[Name] {
  const call = async (...given: unknown[]) =>
    ((await load())[name] as (...all: unknown[]) => unknown)(...(await Promise.all(given.map(renewed))))
  return ((...given: unknown[]) => call(...given).catch(explainOldNode)) as Module[Name]
}

/** Refreshes the edge list of a private network, or of a request's network. Returns other arguments unchanged. */
export async function renewed<T>(argument: T): Promise<T> {
  const network = ((argument as { network?: unknown } | undefined)?.network ?? argument) as
    | Network
    | undefined
  if (network?.addresses?.builtIn === undefined || typeof network.rpc !== 'string') return argument
  const present = await (await import('./io/follow-network.ts')).renewNetwork(network, network.addresses)
  if (present === network) return argument
  return (network === argument ? present : { ...argument, network: present }) as T
}
