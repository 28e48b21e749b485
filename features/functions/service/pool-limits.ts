// The limits of the process pool that follow from the settings.

import type { Settings } from '../../../config/all-settings.ts'
import { startCpuMs } from '../../../services/function-files/load-program.ts'
import type { PoolLimits } from './process-pool.ts'

const mib = 1024 ** 2
/** A request may block its process for this many times `functions.processorMs`. */
export const blockingFactor = 20

/** A start may take as long as a request, because a slow machine needs seconds for the runtime alone. */
export const startLimitMs = (settings: Settings): number =>
  Math.max(startCpuMs, blockingFactor * settings['functions.processorMs'])

export function poolLimits(settings: Settings, isPrivateNetwork: boolean): PoolLimits {
  return {
    processesMax: settings['functions.processesMax'],
    requestsMax: settings['functions.requestsMax'],
    idleMs: settings['functions.idleMs'],
    answerMs: settings['functions.answerMs'],
    memoryBytesMax: settings['functions.memoryBytesMax'],
    // workerd takes 61 MB of resident memory without any code.
    runtimeBytes: 96 * mib,
    startBytes: 64 * mib,
    blockingMs: blockingFactor * settings['functions.processorMs'],
    streamMsPerS: isPrivateNetwork ? Infinity : settings['functions.processorMs'],
    hasShares: !isPrivateNetwork,
  }
}
