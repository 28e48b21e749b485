// Lets a virtual clock wait for real work, so that the speed of the machine does not decide the order of events.

import { createHook } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'

/** Node's names for work in slices and for requests to the disk. */
const realWork = new Set(['Immediate', 'FSReqCallback', 'FSReqPromise', 'CloseReq'])
/** `readFile` and `writeFile` are jobs that Node.js does not list among its active resources. */
const fileJobs = new Set<number>()
createHook({
  trackPromises: false,
  init: (id, _type, _trigger, resource) => resource.constructor?.name.endsWith('FileJob') && fileJobs.add(id),
  after: id => fileJobs.delete(id),
}).enable()
/** All callers share one wait, because each would take the turns of another for work. */
let idle: Promise<void> | undefined

/** Does not wait for sockets, threads, child processes or real timers. */
export function untilIdle(): Promise<void> {
  return (idle ??= takeTurns())
}

async function takeTurns(): Promise<void> {
  do await setImmediate()
  while (fileJobs.size > 0 || process.getActiveResourcesInfo().some(name => realWork.has(name)))
  idle = undefined
}
