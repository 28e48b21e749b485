// The messages about functions between the main thread (share-functions.ts) and workers (worker-functions.ts).

import type { Epoch, Leased } from '../../../../base/io/threads/leased-answers.ts'
import { topic } from '../../../../base/io/threads/link.ts'
import { streamTopic } from '../../../../base/io/threads/remote-streams.ts'
import type { FunctionVersion } from '../../../../edge/dependencies.ts'
import type { IngressRequest } from '../../../../edge/semantics/message.ts'
import type { Routing } from '../../../../services/function-files/route-table.ts'
import type { Peer } from '../../../../services/host.ts'
import type { PassMemory } from '../process-gate.ts'
import type { BindingsListener } from './bindings-server.ts'
import type { FunctionProcess } from './function-process.ts'
import type { FunctionUsage } from './function-requests.ts'

export interface SharedState {
  /** Revokes passes and secrets. */
  readonly epoch: Epoch
  readonly visitKey: Uint8Array
  readonly storeDelays: Int32Array
  readonly showsErrors: boolean
}

/** What a thread needs to send requests to a process by itself. */
export interface Grant {
  readonly processId: number
  readonly origin: FunctionProcess['origin']
  readonly pass: PassMemory
}

export type FilesOf = NonNullable<IngressRequest['filesOf']>

export const toMain = {
  state: topic<undefined, SharedState>('functions.state'),
  routing: topic<FunctionVersion, Routing | undefined>('functions.routing'),
  /** Waits for a process and a slot. The next three topics take the `id` of the request. */
  acquire: topic<{ id: number; site: FunctionVersion; client: string }, Leased<Grant>>('functions.acquire'),
  answered: topic<number>('functions.answered'),
  release: topic<number>('functions.release'),
  /** Rejects with the cause when the request's process has ended. */
  watch: topic<number, never>('functions.watch'),
  /** Makes the supervisor of a process read its passes now. */
  notify: topic<number>('functions.notify'),
  usage: topic<FunctionUsage>('functions.usage'),
  otherEdges: topic<string, Pick<Peer, 'peer' | 'address' | 'httpPort'>[]>('functions.otherEdges'),
  connect: streamTopic<string>('functions.connect'),
}

export const toWorker = {
  /** Answers with the port. */
  openAssets: topic<{ id: number; listener: BindingsListener; filesOf: FilesOf }, number>(
    'functions.openAssets',
  ),
  closeAssets: topic<number>('functions.closeAssets'),
}
