// Starts real workers for a test (testing-thread.ts).

import { Worker } from 'node:worker_threads'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import type { Handler } from '../../semantics/message.ts'
import { HttpWorkers } from './http-workers.ts'

/** Call it in a test or hook. At import, the mock timers of other files could make the threads seem stuck. */
export function startTestWorkers(
  count: number,
  ingress: Handler,
  meter = createMeter(),
  startsOnDemand = false,
): HttpWorkers {
  const workers = new HttpWorkers({
    count,
    startsOnDemand,
    meter,
    log: silentLog,
    spawn: options => new Worker(new URL('./testing-thread.ts', import.meta.url), options),
  })
  workers.answerWith(ingress)
  return workers
}
