// node:test follows every promise and other resource with async_hooks, to know which test an uncaught error belongs to.
// In a process with hundreds of files this took a third of the CPU time. Here, one test runs after the other, so
// an error belongs to the test that runs.
//
// The runner finds the test of a resource by its number (`executionAsyncId`). While files are imported, it needs the
// real numbers to put each test into its suite. Afterwards it gets the number of the test that was started last. Import
// this module before node:test, which takes the functions of async_hooks when it is loaded.

import asyncHooks, { type AsyncHook, AsyncResource, type HookCallbacks } from 'node:async_hooks'

const { createHook, executionAsyncId } = asyncHooks
const { runInAsyncScope } = AsyncResource.prototype
const runnerHooks: { readonly hook: AsyncHook; readonly callbacks: HookCallbacks }[] = []
let runningId: number | undefined

asyncHooks.createHook = callbacks => {
  const hook = createHook(callbacks)
  runnerHooks.push({ hook, callbacks })
  return hook
}
asyncHooks.executionAsyncId = () => runningId ?? executionAsyncId()

/** Call it when all test files are imported. */
export function stopTracking(): void {
  asyncHooks.createHook = createHook
  for (const { hook } of runnerHooks) hook.disable()
  AsyncResource.prototype.runInAsyncScope = function (this: AsyncResource, ...args: never) {
    if (/^(Test|TestHook|Suite)$/.test(this.constructor.name)) {
      runningId = this.asyncId()
      for (const { callbacks } of runnerHooks) callbacks.init?.(runningId, 'Test', 0, this)
    }
    return runInAsyncScope.apply(this, args)
  } as typeof runInAsyncScope
}
