// The messages on the IPC channel between a devnet and one of its edges.

import type { FaultCode } from '../../base/fault.ts'

/** The first message of an edge: ready, or the fault that prevented it. */
export type IpcMessage =
  { readonly ready: true } | { readonly fault: { code: FaultCode; what: string; hint: string } }

/** Delay of the gossip to all edges but the one at the address `except`. */
export interface GossipDelay {
  readonly delayMs: number
  readonly port: number
  readonly except?: string
}

export type InjectedFault =
  | ({ readonly kind: 'delay' } & GossipDelay)
  | { readonly kind: 'wrong-blocks' }
  | { readonly kind: 'no-chain'; readonly rpc: string }

/** What the devnet sends to faults/preload.js. An edge has one injected fault at most. */
export type Order = { readonly inject: InjectedFault | null }

/** Sent by an edge without the chain: the edge at the address `attester` has named the hash of a block. */
export interface Attestation {
  readonly attester: string
  readonly key: string
  readonly block: number
}
