// Starts the workers (docs/design/http.md). They load their code while the main thread opens its parts.

import { Worker } from 'node:worker_threads'
import { HttpWorkers } from '../../edge/io/workers/http-workers.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { withLimitLog } from '../../services/monitoring/refused-requests-log.ts'
import { createReplacedCheck } from './replaced-script.ts'
import { workerCount } from './thread-count.ts'
import { settingsChanged, type WorkerData, type WorkerRole } from './worker-setup.ts'

export function startWorkers(context: EdgeContext, role: WorkerRole): HttpWorkers {
  const { settings, folder, log, meter, stack } = context
  const data: WorkerData = { role, settings, folder }
  const workers = new HttpWorkers({
    count: workerCount(settings),
    startsOnDemand: settings['http.workers'] === 0,
    isScriptReplaced: createReplacedCheck(new URL('./worker-thread.ts', import.meta.url)),
    log,
    meter: withLimitLog(meter, log),
    spawn(given) {
      const options = { ...given, workerData: { ...given.workerData, ...data } }
      return new Worker(new URL('./worker-thread.ts', import.meta.url), options)
    },
  })
  const sendSettings = (): void =>
    void workers.group
      .broadcast(settingsChanged, settings)
      .catch(err => log.error({ err }, 'a worker could not apply the new settings'))
  // A later subscriber may refuse the settings, which restores the previous ones.
  context.onReload(() => queueMicrotask(sendSettings))
  return stack.use(workers)
}
