import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { eventually } from '../base/io/eventually.ts'
import { silentLog } from '../base/io/log.ts'
import { isMissingIpv6 } from '../base/io/missing-address.ts'
import { listenOnAll } from '../base/io/wildcard-listeners.ts'
import { createMeter } from '../base/meter.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { startTestWorkers } from '../edge/io/workers/testing-workers.ts'
import { emptyResponse } from '../edge/semantics/message.ts'
import { Ipv6Presence } from '../services/monitoring/ipv6-presence.ts'
import { isNetworkPrivate } from './private-network.ts'

const ipv6 = '2001:db8:74::1'
const isIsolated = process.getuid?.() === 0 && isNetworkPrivate()
const skip = !isIsolated && 'needs root in a network namespace'
const ip = (action: 'add' | 'del') => execFileSync('ip', ['address', action, `${ipv6}/128`, 'dev', 'lo'])

test('an address counts as missing until its listeners had time to open, but not behind translation', {
  skip,
}, async () => {
  const all = ['', '0.0.0.0,::', '0.0.0.0'].map(
    listen =>
      new Ipv6Presence(
        settingsFrom([{ source: 'test', values: { 'edge.ipv6': ipv6, 'edge.listen': listen } }]),
      ),
  )
  const missingAt = (now: number) => Promise.all(all.map(one => one.check(now).then(() => one.isMissing)))
  assert.deepEqual(await missingAt(0), [true, false, false])
  ip('add')
  await eventually('the address is usable', async () => !(await isMissingIpv6(ipv6)))
  assert.deepEqual(await missingAt(1000), [true, false, false])
  assert.deepEqual(await missingAt(3000), [false, false, false])
  ip('del')
  assert.deepEqual(await missingAt(4000), [true, true, false])
})

test('a server and a replaced thread serve IPv4 without IPv6, and IPv6 when it returns', {
  skip,
}, async () => {
  await using workers = startTestWorkers(1, () => emptyResponse(204, []), createMeter())
  let port = 0
  const open = async (address: string): Promise<AsyncDisposable> => {
    const server = await workers.serve({ address, port })
    port = server.port
    return { [Symbol.asyncDispose]: () => server.close(0) }
  }
  const answers = (host: string) =>
    eventually(`${host} answers`, () =>
      fetch(`http://${host}:${port}/`, { headers: { connection: 'close', 'x-main': '1' } }).then(
        ({ status }) => status === 204,
        () => false,
      ),
    )
  await using _ = await listenOnAll(['127.0.0.1', ipv6], open, silentLog, { bindsWildcards: true })
  await answers('127.0.0.1')
  ip('add')
  await answers(`[${ipv6}]`)
  ip('del')
  await workers.workers[0]!.terminate()
  await answers('127.0.0.1')
  const [replacement] = workers.workers
  ip('add')
  await answers(`[${ipv6}]`)
  assert.equal(workers.workers[0], replacement)
  ip('del')
})
