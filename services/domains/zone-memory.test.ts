import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { silentLog } from '../../base/io/log.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { beginZone } from '../../resolver/changes/begin-zone.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { adding, changeOf } from '../../resolver/changes/testing-changes.ts'
import { ChangeLogs, type Claimant } from './change-logs.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const owner = wallet.address.toLowerCase()
const large = { domain: 'example.com', owner }
const small = { domain: 'example.net', owner }

const hosts =
  (count: number, prefix = 'h') =>
  (draft: Draft): void => {
    if (!draft.log.hasZone) beginZone(draft)
    for (let i = 0; i < count; i++) adding(`${prefix}${i} A 192.0.2.1`)(draft)
  }
const replacing = (draft: Draft): void =>
  draft.replace({ name: 'h1', type: 'A', entries: [{ ttlS: 60, data: '198.51.100.100' }] })
const removing = (draft: Draft): void => draft.replace({ name: 'h2', type: 'A', entries: [] })

async function change(logs: ChangeLogs, claimant: Claimant, edit: (draft: Draft) => void) {
  const author = { by: 'owner', sign: (text: string) => wallet.signMessage(text) }
  return logs.add(claimant, [], (await changeOf(logs.get(claimant), edit, author)).signed)
}

/** Returns a function that starts an edge, always in the same folder. */
async function edgeOf(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-zone-memory-'))
  t.after(() => rm(folder, { recursive: true }))
  return (memoryMax = 1e9, totalBytesMax = 1e9, isPrivateNetwork = true) =>
    ChangeLogs.open({
      settings: { ...settingsFrom([]), 'zones.totalBytesMax': totalBytesMax },
      folder,
      log: silentLog,
      meter: createMeter(),
      date: Date.now,
      clockHistory: realClockHistory,
      network: 'test',
      damage: new DamagedFiles(folder, silentLog, () => 'irreplaceable').refresh(),
      standingOf: () => 'served',
      memoryMax,
      isPrivateNetwork,
    })
}

test('an edge that is filled until it refuses can replace and remove records, and loads all again', async t => {
  const start = await edgeOf(t)
  const logs = await start(500_000)
  await change(logs, large, hosts(10))
  await assert.rejects(async () => {
    for (let i = 0; i < 50; i++) await change(logs, i % 2 ? large : small, hosts(50, `more${i}-`))
  }, /too little memory/)
  await change(logs, large, replacing)
  await change(logs, large, removing)
  const again = await start(500_000)
  for (const claimant of [large, small]) assert.equal(again.get(claimant).digest, logs.get(claimant).digest)
  assert.equal(again.memoryBytes, logs.memoryBytes)
})

test('above a lowered zones.totalBytesMax, only new records are refused', async t => {
  const start = await edgeOf(t)
  await change(await start(), large, hosts(1000))
  const logs = await start(1e9, 65_536)
  await assert.rejects(change(logs, large, hosts(1, 'new')), { code: 'store/full' })
  await change(logs, large, replacing)
  assert.deepEqual((await change(logs, large, removing)).entriesOf('h2', 'A'), [])
})

test('in an open network, replacing records cannot exceed zones.totalBytesMax', async t => {
  const start = await edgeOf(t)
  await change(await start(), large, hosts(1000))
  await assert.rejects(change(await start(1e9, 65_536, false), large, replacing), { code: 'store/full' })
})

test('a start with too little memory loads the small logs, and leaves the others untouched', async t => {
  const start = await edgeOf(t)
  const first = await start()
  const { digest, changes } = await change(first, large, hosts(1000))
  await change(first, small, hosts(10))
  const logs = await start(first.memoryBytes - 1)
  assert.deepEqual([logs.get(small).hasZone, logs.isUnstored(large), logs.hasDamage], [true, true, false])
  assert.deepEqual([first.areAllLoaded, logs.areAllLoaded], [true, false])
  const refusal = { code: 'net/unreachable', message: /too little memory/ }
  await assert.rejects(change(logs, large, hosts(1)), refusal)
  await assert.rejects(logs.addFromEdge(large, [changes[0]!.signed]), refusal)
  assert.equal((await start()).get(large).digest, digest)
})

test("another edge's log that is too large counts as missing, but a forged one does not", async t => {
  const { changes } = await change(await (await edgeOf(t))(), large, hosts(1000))
  const logs = await (await edgeOf(t))(100_000)
  await assert.rejects(logs.addFromEdge(large, [changes[0]!.signed]), { code: 'store/full' })
  await assert.rejects(logs.addFromEdge(small, [changes[0]!.signed]), { code: 'access/denied' })
  assert.deepEqual([logs.isUnstored(large), logs.isUnstored(small)], [true, false])
})
