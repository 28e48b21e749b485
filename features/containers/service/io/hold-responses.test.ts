import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { Agent, createServer, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { holdResponses } from './hold-responses.ts'

const large = 'x'.repeat(3_000_000)

for (const [when, expected] of [
  ['always', ['GET', 'POST', 'GET']],
  ['unsafe-methods', ['POST']],
] as const)
  test(`with "${when}", a client gets no response whose copy has failed`, async t => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-hold-'))
    t.after(() => rm(folder, { recursive: true }))
    const [socketPath, target] = [join(folder, 'held'), join(folder, 'application')]
    const application = createServer(({ url }, response) => response.end(url === '/large' ? large : 'done'))
    await once(application.listen(target), 'listening')
    t.after(() => application.close())
    let [method, isLost] = ['', false]
    const held: string[] = []
    const barrier = async (): Promise<void> => {
      held.push(method)
      if (isLost) throw new Error('the lease is lost')
    }
    t.after(await holdResponses(socketPath, target, { when, barrier }))
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    const ask = async (how: string, path = '/', headers = {}): Promise<string> => {
      method = how
      const [response] = await once(request({ socketPath, agent, method, path, headers }).end(), 'response')
      return text(response)
    }
    for (const how of ['GET', 'POST', 'GET']) assert.equal(await ask(how), 'done')
    assert.deepEqual(held, expected)
    assert.equal((await ask('POST', '/large', { connection: 'close' })).length, large.length)
    isLost = true
    await assert.rejects(ask('POST'), { code: 'ECONNRESET' })
  })

test('the head and the body of a response wait at the same time, and stay in order', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-hold-'))
  t.after(() => rm(folder, { recursive: true }))
  const [socketPath, target] = [join(folder, 'held'), join(folder, 'application')]
  const head = { waits: Promise.withResolvers<void>(), isSafe: Promise.withResolvers<void>() }
  const application = createServer(async (_, response) => {
    response.flushHeaders()
    await head.waits.promise
    response.end('done')
  })
  await once(application.listen(target), 'listening')
  t.after(() => application.close())
  let calls = 0
  const barrier = async (): Promise<void> => {
    if (calls++ > 0) return void setImmediate(head.isSafe.resolve)
    head.waits.resolve()
    await head.isSafe.promise
  }
  t.after(await holdResponses(socketPath, target, { when: 'always', barrier }))
  const [response] = await once(request({ socketPath, agent: false }).end(), 'response')
  assert.equal(await text(response), 'done')
})
