// Chooses the number of threads of the HTTP server.

import { availableParallelism } from 'node:os'
import type { Settings } from '../../config/all-settings.ts'
import { serveHttp } from '../../edge/io/server.ts'
import {
  createHttpWorkers,
  type HttpWorkers,
  type HttpWorkersOptions,
} from '../../edge/io/workers/http-workers.ts'

/** More would wait for the main thread, which answers all but known files. */
const workersMax = 8

/** Returns the number of HTTP threads for a machine with `cores`. The main thread needs one core for itself. */
export function httpThreadsFrom(
  settings: Pick<Settings, 'http.workers'>,
  cores = availableParallelism(),
  platform: string = process.platform,
): number {
  const workers = settings['http.workers']
  if (workers > 0) return workers
  // Elsewhere, threads cannot share a port.
  return cores < 4 || platform !== 'linux' ? 1 : Math.min(workersMax, cores - 1)
}

/** With one thread, the main thread has the connections itself. */
export function httpThreads(
  settings: Settings,
  options: HttpWorkersOptions,
): Pick<HttpWorkers, 'serve' | 'changed'> {
  const count = httpThreadsFrom(settings)
  if (count > 1) return createHttpWorkers(count, options)
  return { serve: at => serveHttp({ ...options, ...at }), changed() {} }
}
