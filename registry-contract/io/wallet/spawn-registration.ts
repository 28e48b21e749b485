// Registers an edge in a process of its own: the code that signs and sends this one transaction would take 12 MiB of
// memory for as long as the edge runs.
//
// Rejected: a thread, which left 24 MiB behind. The wallet's key goes through the channel between the processes, where
// no process list shows it. The edge's key stays in its process: the child sends the bytes to be signed.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { Fault, type FaultCode } from '../../../base/fault.ts'
import { envWithCompileCache } from '../../../base/io/compile-cache.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import type { EdgeAddress, SignByEdge } from './edge-transactions.ts'
import type { WalletKey } from './wallet.ts'

export interface EdgeRegistration {
  /** URL of an Ethereum endpoint, or the URLs of a private network's edges. */
  readonly url: string
  readonly chainId: number
  readonly key: WalletKey
  readonly addresses: Addresses
  readonly place: EdgeAddress
  /** Owner of the entry; the wallet by default. */
  readonly owner?: string | undefined
  /** In INXT wei. */
  readonly stake: bigint
  /** Advice for an edge whose stake was withdrawn. Such an edge updates an entry, but creates none. */
  readonly withdrawnHint?: string | undefined
  /** Whether the entry is only renewed, so that no stake is paid. */
  readonly isRenewal?: boolean
  /** See `WalletOptions`. */
  readonly sentFolder?: string | undefined
}

/** Messages of the child: bytes for the edge to sign, and at the end the owner of the entry or an error. */
export type ChildMessage =
  | { readonly sign: Uint8Array }
  | { readonly owner: string }
  | { readonly fault: { code: FaultCode; what: string; hint: string } }

const program = fileURLToPath(new URL('./registration-child.ts', import.meta.url))

/**
 * Registers the edge in a child process, which has ended when this settles. Returns the owner's address in lower case.
 */
export async function registerInProcess(registration: EdgeRegistration, sign: SignByEdge): Promise<string> {
  const child = fork(program, {
    serialization: 'advanced',
    execArgv: [],
    env: envWithCompileCache(),
  })
  let outcome: Exclude<ChildMessage, { sign: Uint8Array }> | undefined
  const ignoreClosed = (error: Error | null): unknown => error && child.kill()
  child.on('message', async (message: ChildMessage) => {
    if ('sign' in message) child.send(await sign(message.sign), ignoreClosed)
    else outcome = message
  })
  const exited = once(child, 'exit')
  child.send(registration, ignoreClosed)
  const [code, signal] = await exited
  if (outcome === undefined && signal !== null)
    throw new Fault('chain/unreachable', `the process that registers the edge was killed by ${signal}`, {
      hint: 'The machine may be short of memory. The edge tries again.',
    })
  if (outcome === undefined) throw new Error(`registering the edge ended with code ${code}`)
  if ('owner' in outcome) return outcome.owner
  const { fault } = outcome
  throw new Fault(fault.code, fault.what, { hint: fault.hint })
}
