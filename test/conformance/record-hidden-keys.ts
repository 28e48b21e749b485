// Records what release 0.7.0 leaves in a store after a wrong clock, for store-clock.test.ts.
//
//   node test/conformance/record-hidden-keys.ts CHECKOUT     a checkout of that release, with its packages

import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { gzipSync } from 'node:zlib'
import { eventually } from '../../base/io/eventually.ts'
import { valkeyProgram } from '../tools.ts'
import { ShiftedStore } from './shifted-store.ts'

const { ClockHistory } = await import(resolve(process.argv[2]!, 'base/clock-history.ts'))
const { RedisEngine } = await import(resolve(process.argv[2]!, 'services/key-value/io/redis-engine.ts'))
const date = Date.now()
const hourMs = 3_600_000
const expiresAt = date + hourMs

/** Fills a store, and sets its clock a year ahead. Keys are hidden after downtime, and postponed after a jump. */
async function record(program: string, isDowntime: boolean, hasFields = false) {
  using store: ShiftedStore = new ShiftedStore(program, (program, settings, options) =>
    RedisEngine.open(program, { ...settings, clockHistory }, options),
  )
  const clockHistory = new ClockHistory(
    () => performance.now(),
    () => store.date(),
  )
  await store.start()
  for (const line of [
    'SET lasting 1',
    `SET brief 1 PXAT ${date + hourMs / 6}`,
    `SET deleted 1 PXAT ${expiresAt}`,
    `SET replaced 1 PXAT ${expiresAt}`,
    'RPUSH list\0é a b',
    `PEXPIREAT list\0é ${expiresAt}`,
  ])
    await store.send(line)
  await store.engine.run({
    kind: 'put',
    key: 'session',
    value: Buffer.from('1'),
    metadata: '"kept"',
    expiresAt,
  })
  // More than one page of a scan.
  for (let i = 0; i < 1500; i++) await store.send(`SET ${i} 1 PXAT ${expiresAt}`, 1)
  if (hasFields) {
    await store.send('HSET user name Ada', 2)
    for (const key of ['user', 'whole', 'deleted'])
      await store.send(`HSETEX ${key} PXAT ${expiresAt} FIELDS 2 token 1 revoked 1`, 2)
  }

  store.engine.close()
  const saved = clockHistory.saved()
  store.setDate(date + 365 * 24 * hourMs)
  if (isDowntime) clockHistory.restore(saved)
  await store.start()
  // A scan makes the engine delete what has expired.
  for (const database of [0, 1, 15]) await store.send('SCAN 0 COUNT 10000', database)
  await store.send('DEL deleted')
  await store.send('SET replaced 2')
  if (hasFields) {
    await eventually('the engine deletes the fields', async () => (await store.send('DBSIZE', 2)) === ':1')
    await store.send('HDEL user revoked', 2)
    await store.send('DEL deleted', 2)
  }
  const log = Buffer.concat(store.log).toString('latin1')
  await store.compact()
  return { log, snapshot: Buffer.concat(store.log).toString('latin1') }
}

const stores = {
  hidden: await record('auto', true),
  postponed: await record('auto', false),
  fields: await record(valkeyProgram, true, true),
}
writeFileSync(join(import.meta.dirname, 'hidden-keys.json.gz'), gzipSync(JSON.stringify({ date, stores })))
