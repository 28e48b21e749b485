import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CancellableRequest, Canceller, cancellationOf } from './cancellation.ts'
import { withChanges } from './message.ts'

test('watchers and the signal of a copy learn the first reason, whatever kind the request is', () => {
  const [canceller, controller] = [new Canceller(), new AbortController()]
  for (const [request, cancel] of [
    [new CancellableRequest(canceller), (reason: string) => canceller.cancel(reason)],
    [{ signal: controller.signal }, (reason: string) => controller.abort(reason)],
  ] as const) {
    const copy = withChanges(withChanges(request, {}), {})
    const seen: string[] = []
    const watchers = [1, 2, 3].map(i => ({
      cancelled: (reason: unknown) => void seen.push(`${i} ${reason}`),
    }))
    for (const watcher of watchers) cancellationOf(copy).watch(watcher)
    cancellationOf(copy).unwatch(watchers[1]!)
    assert.equal(cancellationOf(copy).reason, undefined)
    cancel('left')
    cancel('late')
    assert.deepEqual([...seen, copy.signal.reason], ['1 left', '3 left', 'left'])
  }
})

test('a copy with its own cancellation outlasts the request', () => {
  const canceller = new Canceller()
  const copy = withChanges(new CancellableRequest(canceller), {}, new Canceller())
  canceller.cancel('left')
  assert.equal(copy.signal.aborted, false)
})
