// The keys with which this process reads a private network that requires one (docs/design/private-networks.md).
//
// Like an SSH agent, the process offers all its keys, and one valid key is enough. A proof permits only reading.

import { AsyncLocalStorage } from 'node:async_hooks'
import { withoutFault } from '../fault.ts'
import { textToSign } from '../signed-texts.ts'
import type { EdgeAddress } from './pinned/dial.ts'
import { keyText, processKey } from './pinned/key-certificate.ts'

export const proofField = 'inxt-proof'
/** With this header, a caller that may see everything asks to see only what the named account may. */
export const viewAsField = 'inxt-view-as'
/** Proofs in one request. */
export const proofsMax = 16

/** `holder` is the caller's Ed25519 key in TLS, as 0x and hexadecimal digits. Nobody else can use the proof. */
export const proofText = (holder: string): string => textToSign('INXT read a private network', { holder })

interface OfferedKey {
  readonly sign: (text: string) => Promise<string>
  /** Proofs by holder. */
  readonly proofs: Map<string, Promise<string | undefined>>
}

const offered = new Map<string, OfferedKey>()

const reader = new AsyncLocalStorage<string | undefined>()

/** Edges show the requests of `work` only what the account may see, or without an account what the keys may. */
export function readAs<T>(account: string | undefined, work: () => T): T {
  return reader.run(account, work)
}

export const currentReader = (): string | undefined => reader.getStore()

/** `sign` runs when a request first needs the proof. */
export function offerKey(id: string, sign: OfferedKey['sign']): void {
  if (!offered.has(id)) offered.set(id, { sign, proofs: new Map() })
}

export function withdrawKeys(ids: Iterable<string> = offered.keys()): void {
  for (const id of ids) offered.delete(id)
}

/** Never add these headers to a request that is relayed for somebody else. */
export async function proofHeaders({
  peerKey,
  ownKey,
}: Pick<EdgeAddress, 'peerKey' | 'ownKey'>): Promise<Record<string, string>> {
  if (peerKey === undefined || offered.size === 0) return {}
  const holder = keyText(ownKey ?? processKey())
  // The oldest keys always stay, because one of them is an edge's own.
  const keys = [...offered.values()].toSpliced(2, Math.max(0, offered.size - proofsMax))
  for (const { sign, proofs } of keys)
    if (!proofs.has(holder)) proofs.set(holder, sign(proofText(holder)).catch(withoutFault))
  const all = (await Promise.all(keys.map(({ proofs }) => proofs.get(holder)))).filter(Boolean)
  const account = currentReader()
  return all.length === 0 ? {} : { [proofField]: all.join(','), ...(account && { [viewAsField]: account }) }
}
