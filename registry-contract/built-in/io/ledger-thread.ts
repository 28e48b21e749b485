// The worker thread of a ledger (open-ledger.ts).

import { flushCompileCache } from 'node:module'
import { parentPort, workerData } from 'node:worker_threads'
import { isFault } from '../../../base/fault.ts'
import { lowerThreadPriority } from '../../../base/io/thread-priority.ts'
import { Ledger, type LedgerOptions } from './ledger.ts'
import type { LedgerReply, LedgerRequest } from './open-ledger.ts'

// Otherwise the cache is written at the end of the thread, which an edge that is killed never reaches.
flushCompileCache()

// Answers come first. On a core that they fill, the chain still gets a quarter of the time.
lowerThreadPriority(5)

const opened = Ledger.open(workerData as LedgerOptions)
// Each call reports the failure.
opened.catch(() => {})

parentPort!.on('message', async ({ id, method, values }: LedgerRequest) => {
  const reply = (message: LedgerReply): void => parentPort!.postMessage(message)
  try {
    const ledger = await opened
    reply({ id, result: await Reflect.apply(ledger[method], ledger, values) })
  } catch (error) {
    if (!isFault(error)) return reply({ id, bug: error instanceof Error ? `${error.stack}` : `${error}` })
    reply({ id, fault: { code: error.code, what: error.message, meaning: error.meaning, hint: error.hint } })
  }
})
