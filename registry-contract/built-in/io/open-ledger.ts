// Runs a ledger on a thread of its own, because an execution would delay the answers of the edge by milliseconds.

import { Worker } from 'node:worker_threads'
import { Fault, type FaultCode } from '../../../base/fault.ts'
import { envWithCompileCache } from '../../../base/io/compile-cache.ts'
import type { LedgerCalls, LedgerOptions } from './ledger.ts'

export interface LedgerRequest {
  readonly id: number
  readonly method: keyof LedgerCalls
  readonly values: readonly unknown[]
}

export type LedgerReply = { readonly id: number } & (
  | { readonly result: unknown }
  | { readonly fault: { code: FaultCode; what: string; meaning: string; hint: string } }
  | { readonly bug: string }
)

/** The Faults of `Ledger.open` come from the first call. A thread that has ended is started again by the next call. */
export function openLedger(options: LedgerOptions): LedgerCalls {
  const waiting = new Map<number, PromiseWithResolvers<unknown>>()
  let worker: Worker | undefined
  let lastId = 0
  let isClosed = false
  const start = (): Worker => {
    const started = new Worker(new URL('./ledger-thread.ts', import.meta.url), {
      workerData: options,
      env: envWithCompileCache(),
      // The EVM makes much short-lived garbage, for which V8 would keep 48 MB.
      resourceLimits: { maxYoungGenerationSizeMb: 4 },
    })
    let why = 'it was closed'
    started.on('error', (error: Error) => (why = error.message))
    started.on('exit', () => {
      worker = undefined
      for (const { reject } of waiting.values())
        reject(new Fault('chain/unreachable', `the copy of the chain has stopped: ${why}`))
      waiting.clear()
    })
    started.on('message', (reply: LedgerReply) => {
      const { resolve, reject } = waiting.get(reply.id)!
      waiting.delete(reply.id)
      if ('result' in reply) resolve(reply.result)
      else
        reject(
          'bug' in reply ? new Error(reply.bug) : new Fault(reply.fault.code, reply.fault.what, reply.fault),
        )
    })
    return started
  }
  const remote = <Method extends keyof LedgerCalls>(method: Method) =>
    (async (...values: unknown[]) => {
      if (isClosed) throw new Fault('chain/unreachable', 'the copy of the chain is closed')
      const call = Promise.withResolvers<unknown>()
      waiting.set(++lastId, call)
      worker ??= start()
      worker.postMessage({ id: lastId, method, values } satisfies LedgerRequest)
      return call.promise
    }) as LedgerCalls[Method]
  return {
    tip: remote('tip'),
    hashAt: remote('hashAt'),
    edgesAt: remote('edgesAt'),
    blocksAfter: remote('blocksAfter'),
    query: remote('query'),
    attempt: remote('attempt'),
    seal: remote('seal'),
    adopt: remote('adopt'),
    replace: remote('replace'),
    check: remote('check'),
    rebuildFile: remote('rebuildFile'),
    async close() {
      const closed = worker && remote('close')()
      isClosed = true
      // A ledger that could not be opened has reported that already.
      await closed?.catch(() => {})
      await worker?.terminate()
    },
  }
}
