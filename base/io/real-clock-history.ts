// The history of this machine's clock. A thread inherits it, and then notices jumps by itself.

import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { ClockHistory, type SavedClockHistory } from '../clock-history.ts'
import { realClock } from './clock.ts'

const key = 'inxt.clockHistory'

export const realClockHistory = new ClockHistory(realClock.now, () => Date.now())

const inherited = getEnvironmentData(key) as SavedClockHistory | undefined
if (inherited !== undefined) realClockHistory.restore(inherited)

/** Passes the present history to the threads that start from now on. */
export const shareClockHistory = (): void => setEnvironmentData(key, realClockHistory.saved())
