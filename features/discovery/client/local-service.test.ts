import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { LocalService } from './local-service.ts'

/** The service echoes, and does not listen before `start`. */
async function bench(t: TestContext, waitMs: number, allowHalfOpen: boolean) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-tunnel-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'app.sock')
  const target = new LocalService({ path }, waitMs)
  const tunnel = createServer({ allowHalfOpen })
  await once(tunnel.listen(0, '127.0.0.1'), 'listening')
  t.after(() => tunnel.close())
  const service = createServer({ allowHalfOpen: true }, socket => socket.pipe(socket))
  t.after(() => service.close())
  const open = async () => {
    const client = connect((tunnel.address() as AddressInfo).port, '127.0.0.1')
    const [socket] = await once(tunnel, 'connection')
    return { client, joined: target.join(socket, Buffer.from('first ')) }
  }
  return { open, start: () => once(service.listen(path), 'listening') }
}

test('a client waits for the service, and all its bytes arrive, also after it has half closed', async t => {
  const { open, start } = await bench(t, 60_000, true)
  const bodies = ['small', 'x'.repeat(500_000)]
  const answers = []
  for (const body of bodies) answers.push(text((await open()).client.end(body)))
  await start()
  assert.deepEqual(
    await Promise.all(answers),
    bodies.map(body => `first ${body}`),
  )
})

test('the wait ends when its time is over, and when the client leaves', async t => {
  for (const waitMs of [0, 300])
    assert.equal(await text((await (await bench(t, waitMs, false)).open()).client), '')
  const { client, joined } = await (await bench(t, 3_600_000, false)).open()
  client.end('body')
  await joined
})

test('a check passes during a restart, but not before the service has ever worked', async t => {
  let now = 0
  let works = false
  t.mock.method(performance, 'now', () => now)
  const check = new LocalService({ path: './unused' }, 10_000).tolerant(async () => works)!
  const results = []
  for (const [at, state] of [
    [0, false],
    [1, true],
    [50, false],
    [59, false],
    [61, false],
  ] as const) {
    now = 1000 * at
    works = state
    results.push(await check())
  }
  assert.deepEqual(results, [false, true, true, true, false])
})
