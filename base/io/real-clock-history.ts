// The history of this machine's clock. Only the main thread knows the jumps of earlier runs.

import { ClockHistory } from '../clock-history.ts'
import { realClock } from './clock.ts'

export const realClockHistory = new ClockHistory(realClock.now, () => Date.now())
