import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchApplications } from './watch-applications.ts'

test('the hint names a failed application only if it is the only one', async t => {
  const host = { isPrivateNetwork: true, limits: { watch() {} }, every: t.mock.fn(), setProblem: t.mock.fn() }
  const names = ['shop']
  const reconciler = { knownNames: () => names, answer: () => ({ why: 'web ended', failedRoot: 'root' }) }
  watchApplications(host as never, reconciler as never)
  const nextHint = async (): Promise<string> => {
    await host.every.mock.calls[0]!.arguments[2]()
    return host.setProblem.mock.calls.at(-1)!.arguments[1][0]?.hint ?? ''
  }
  assert.equal(await nextHint(), '')
  names.push('blog')
  assert.match(await nextHint(), /app status shop/)
  assert.match(await nextHint(), /app status NAME/)
})
