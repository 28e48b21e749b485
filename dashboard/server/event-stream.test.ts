import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { PageRequests } from './event-stream.ts'

test('an action can wait until the page has read its events', async () => {
  let sent = 0
  const { body } = new PageRequests().respond('viewer', new AbortController().signal, async page => {
    for (; sent < 10; sent++) {
      page.emit({ lines: [] })
      await page.drained()
    }
  })
  await setImmediate()
  assert.equal(sent, 0)
  for await (const _ of body as AsyncIterable<unknown>);
  assert.equal(sent, 10)
})

test('the running actions of one account leave room for those of others', async () => {
  const [requests, end] = [new PageRequests(), Promise.withResolvers<void>()]
  const start = (account: string) =>
    requests.respond(account, new AbortController().signal, () => end.promise)
  assert.throws(() => Array.from({ length: 100 }, () => start('viewer')), { code: 'net/limited' })
  assert.equal(start('administrator').status, 200)
  end.resolve()
  await setImmediate()
  assert.equal(start('viewer').status, 200)
})
