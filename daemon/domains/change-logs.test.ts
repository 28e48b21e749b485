import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { changeOf } from '../../resolver/changes/testing-changes.ts'
import { ChangeLogs } from './change-logs.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }

async function start(t: TestContext, bytesMax: number) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-changes-'))
  t.after(() => rm(folder, { recursive: true }))
  const settings = { ...settingsFrom([]), 'zones.bytesMax': bytesMax }
  const context = { settings, folder, log: silentLog, meter: createMeter() }
  const open = () => ChangeLogs.open({ ...context, network: 'test', standingOf: () => 'served' })
  const logs = await open()
  const soa = { ttlS: 60, data: 'example.com. hostmaster.example.com. 0 60 60 60 60' }
  const { signed } = await changeOf(logs.get(claimant), draft => draft.add('@', 'SOA', soa), {
    by: 'owner',
    sign: text => wallet.signMessage(text),
  })
  return { folder: join(folder, 'domains'), logs, open, signed }
}

test('a log without room is missed only if another edge has accepted it', async t => {
  const { logs, signed } = await start(t, 10)
  await assert.rejects(logs.add(claimant, [], signed), { code: 'bytes/too-large' })
  assert.equal(logs.isUnstored(claimant), false)
  await assert.rejects(logs.add(claimant, [signed]), { code: 'bytes/too-large' })
  assert.equal(logs.isUnstored(claimant), true)
})

test('a damaged log is missed until it is replaced', async t => {
  const { folder, logs, open, signed } = await start(t, 10_000)
  await logs.add(claimant, [signed])
  for (const name of await readdir(folder)) await writeFile(join(folder, name), '{')
  const restarted = await open()
  assert.equal(restarted.isUnstored(claimant), true)
  await restarted.add(claimant, [signed])
  assert.equal(restarted.isUnstored(claimant), false)
})
