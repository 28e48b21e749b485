import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { Team } from '../../registry-contract/names/team.ts'
import { type Author, keyAuthor } from '../../resolver/changes/change-key.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { adding, changeOf, dataAt } from '../../resolver/changes/testing-changes.ts'
import { ChangeLogs } from './change-logs.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }

async function start(t: TestContext, bytesMax: number, team = new Team()) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-changes-'))
  t.after(() => rm(folder, { recursive: true }))
  const settings = { ...settingsFrom([]), 'zones.bytesMax': bytesMax }
  const context = { settings, folder, log: silentLog, meter: createMeter() }
  const open = () =>
    ChangeLogs.open({ ...context, network: 'test', standingOf: () => 'served', team: () => team })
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

test('the records of a removed member stay, and only its heir can change them', async t => {
  const heirWallet = new Wallet(`0x${'22'.repeat(32)}`)
  const authorOf = (by: Wallet): Author => ({ by: 'owner', sign: text => by.signMessage(text) })
  const [member, heir] = [authorOf(wallet), authorOf(heirWallet)]
  const [oldKey, newKey] = [keyAuthor(Uint8Array.of(1)), keyAuthor(Uint8Array.of(2))]
  const [site, { domain: name, owner }] = [`0x${'aa'.repeat(32)}`, claimant]
  const team = new Team([
    { block: 1, kind: 'acquired', site, account: heirWallet.address.toLowerCase() },
    { block: 2, kind: 'claimed', name, site, claim: { domain: domainHash(name)!, owner, by: owner } },
  ])
  const { logs, signed } = await start(t, 100_000, team)
  const sign = async (by: Author, edit: (draft: Draft) => void) =>
    (await changeOf(logs.get(claimant), edit, by)).signed
  const propose = async (by: Author, edit: (draft: Draft) => void) =>
    logs.add(claimant, [], await sign(by, edit))
  const granting = (key: Author) => (draft: Draft) => {
    draft.extras.grant = { id: key.by, name: key.by.slice(0, 8), names: ['*'], types: ['*'], boxes: [] }
  }
  await logs.add(claimant, [], signed)
  await propose(member, granting(oldKey))
  await propose(member, adding('a TXT member'))
  await propose(oldKey, adding('a TXT old-key'))
  await assert.rejects(propose(heir, adding('a TXT early')), { code: 'access/denied' })

  team.apply({ block: 3, kind: 'removed', account: owner })
  for (const by of [member, oldKey]) {
    await assert.rejects(propose(by, adding('a TXT late')), { code: 'access/denied' })
    await logs.add(claimant, [await sign(by, adding('a TXT late'))])
  }
  await propose(heir, granting(newKey))
  await propose(newKey, adding('a TXT new-key'))
  const log = logs.get(claimant)
  assert.deepEqual(dataAt(log, 'a', 'TXT'), ['"member"', '"new-key"', '"old-key"'])
  assert.deepEqual([logs.isOrphaned(log, oldKey.by), logs.isOrphaned(log, newKey.by)], [true, false])
  team.apply({ block: 4, kind: 'joined', account: owner })
  await assert.rejects(propose(oldKey, adding('a TXT rejoined')), { code: 'access/denied' })
  assert.equal(logs.isOrphaned(log, oldKey.by), true)
  const late = await start(t, 100_000, team)
  assert.equal((await late.logs.addFromEdge(claimant, log.beyond([]))).digest, log.digest)
})
