import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { checkCongestion } from './check-congestion.ts'

test('a slow start after pauses is a warning only if another edge is distant', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-congestion-'))
  t.after(() => rm(folder, { recursive: true }))
  const set = (setting: string, value: string) => writeFile(join(folder, `tcp_${setting}`), `${value}\n`)
  const check = (rtts: (number | null)[], missingAddOns: string[] = []) => {
    const members = rtts.map(measured => ({ rttMs: { measured } }))
    return checkCongestion({ members, missingAddOns } as unknown as EdgeStatus, folder)
  }
  const distant = [null, 2, 97]
  assert.partialDeepStrictEqual(await check(distant), [{ isUnchecked: true }])
  await set('congestion_control', 'cubic')
  await set('allowed_congestion_control', 'reno cubic')
  await set('slow_start_after_idle', '1')
  for (const rtts of [[null], [null, 2]]) assert.deepEqual(await check(rtts), [])
  assert.deepEqual(await checkCongestion(undefined, folder), [])
  assert.match((await check(distant))[0]!.hint, /modprobe tcp_bbr/)
  await set('allowed_congestion_control', 'reno cubic bbr')
  assert.deepEqual(await check(distant), [])
  assert.equal((await check(distant, ['tcp']))[0]!.state, 'warning')
  await set('slow_start_after_idle', '0')
  assert.deepEqual(await check(distant, ['tcp']), [])
})
