// Lets a virtual clock wait for real work, so that the speed of the machine does not decide the order of events.

import { setImmediate } from 'node:timers/promises'

/** Node's names for work in slices and for requests to the disk. */
const realWork = new Set(['Immediate', 'FSReqCallback', 'FSReqPromise', 'CloseReq'])
/** All callers share one wait, because each would take the turns of another for work. */
let idle: Promise<void> | undefined

/** Does not wait for sockets, threads, child processes or real timers. */
export function untilIdle(): Promise<void> {
  return (idle ??= takeTurns())
}

async function takeTurns(): Promise<void> {
  do await setImmediate()
  while (process.getActiveResourcesInfo().some(name => realWork.has(name)))
  idle = undefined
}
