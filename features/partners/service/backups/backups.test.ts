import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { writeWhole } from '../../../../base/io/file.ts'
import { logWith } from '../../../../resolver/changes/testing-changes.ts'
import { openSeries, type StateSource } from '../../../../services/backups/state-changes.ts'
import { partnerApi, partnerLimits } from '../../../../services/partners/api.ts'
import { genuineLabels, genuineState, labelFor } from '../../../../services/partners/backups/backup-label.ts'
import { recoveryKeyOf, seedsIn } from '../../../../services/partners/backups/recovery-key.ts'
import { backupsFolder } from '../../../../services/partners/io/backup-files.ts'
import { compareWithPartners, findNewerStates } from '../../../../services/partners/io/newer-state.ts'
import { uploadBackup } from '../../../../services/partners/io/upload-backup.ts'
import { PartnerKey, parseInvitation } from '../../../../services/partners/partner-key.ts'
import { callPartner } from '../../../../services/partners/partner-wire.ts'
import { Partnerships } from '../../../../services/partners/partnerships.ts'
import { StoredBackups } from '../io/stored-backups.ts'
import { World } from '../testing-teams.ts'
import { StateSender } from './state-sender.ts'

const dayMs = 86_400_000
const newSeed = () => randomBytes(32).toString('hex')

async function partners(t: TestContext, { diskBytes = 10_000_000, hostEdges = 1 } = {}) {
  const folder = await fs.mkdtemp(join(tmpdir(), 'inxt-partner-backups-'))
  t.after(() => fs.rm(folder, { recursive: true, force: true }))
  const opened = t.mock.method(Partnerships, 'open')
  const world = new World()
  const [owner, host] = [await world.add(), await world.add()]
  const second = hostEdges > 1 ? await world.add(host) : undefined
  const made = { count: 0, bytes: 1000, hangs: false, restores: [] as (() => void)[] }
  const showKey = async (replace = false, discard = false) =>
    seedsIn(
      (await owner.call(partnerApi.recoveryKey, { body: { partner: host.suffix, replace, discard } }))
        .recoveryKey,
    )[0]!
  const upload = async (lastNumber = 0): Promise<void> => {
    await fs.writeFile(join(folder, 'archive'), randomBytes(made.bytes))
    await uploadBackup(
      owner.wire,
      { seed: await showKey(), edges, lastNumber },
      join(folder, 'archive'),
      world.date(),
    )
  }
  const backUp = () => {
    made.count++
    if (made.hangs) return new Promise<undefined>(() => {})
    made.restores.push(owner.network.snapshotOfFiles())
    return world.standStillFor(upload()).then(
      () => undefined,
      error => error.message,
    )
  }
  class Stored extends StoredBackups {
    override list = () => world.standStillFor(super.list())
    override state = () => world.standStillFor(super.state())
    override remove = () => world.standStillFor(super.remove())
  }
  const files = new Map<string, string>([['identity.pem', 'the key']])
  const state: StateSource = {
    stamps: async () => new Map(files),
    read: async name => Buffer.from(files.get(name)!),
  }
  // Encrypting and writing take real time.
  const round = StateSender.prototype.round
  t.mock.method(StateSender.prototype, 'round', function (this: StateSender) {
    return world.standStillFor(round.call(this))
  })
  for (const team of world.teams) {
    team.backups = { storedFor: id => new Stored(join(folder, team.address), id), backUp, state, newSeed }
    await team.stop()
    await team.start()
  }
  owner.log = await logWith()
  const quota = { diskBytes, trafficBytes: 1_000_000 }
  const invitations = world.teams.slice(1).map(team => team.call(partnerApi.invite, { body: { quota } }))
  const [{ id, invitation }] = await Promise.all([Promise.any(invitations), world.pass(2)])
  const { edges } = parseInvitation(invitation)
  await Promise.all([owner.call(partnerApi.add, { body: { partner: invitation } }), world.pass(5)])
  const pass = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 5) {
      await world.pass(5)
      await owner.listed('owner')
    }
    return (await owner.listed('owner'))!.backup!
  }
  const stored = join(folder, host.address, backupsFolder, id)
  const listWith = (seed: string) => {
    const key = new PartnerKey(seed)
    return genuineLabels(key, callPartner(owner.wire, edges[0]!, partnerApi.backups, { key }))
  }
  const stateAt = async (seed: string, edge = edges[0]!) => {
    const key = new PartnerKey(seed)
    const label = genuineState(key, (await callPartner(owner.wire, edge, partnerApi.backups, { key })).state)
    if (label === undefined) return undefined
    const { part } = await callPartner(owner.wire, edge, partnerApi.readState, { key, body: { offset: 0 } })
    const series = Buffer.from(part, 'base64').subarray(0, label.bytes)
    assert.equal(hash('sha256', series), label.sha256)
    const opened = await openSeries(series, recoveryKeyOf(seed))
    return { label, files: new Map([...opened].map(([name, content]) => [name, `${content}`])) }
  }
  /** Returns what commands tell the owner, and what a restore learns from the host. */
  const isOutdated = async (seed: string) => {
    const key = new PartnerKey(seed)
    const { sendsState } = await callPartner(owner.wire, edges[0]!, partnerApi.backups, { key })
    return [owner.partners.hasOutdatedPartner, !sendsState]
  }
  return {
    isOutdated,
    files,
    stateAt,
    opened,
    listWith,
    world,
    owner,
    host,
    second,
    edge: edges[0]!,
    id,
    made,
    stored,
    showKey,
    upload,
    pass,
  }
}

test('a recovery key is found in any text, and a typing error is not quoted', () => {
  const seed = '5a'.repeat(32)
  const key = recoveryKeyOf(seed)
  const other = 'ab'.repeat(32)
  assert.deepEqual(seedsIn(`# our keys\n  ${key.toLowerCase()}\n${recoveryKeyOf(other)}\n`), [seed, other])
  for (const wrong of ['', key.slice(0, -1), key.replace(/1./, '1Q')])
    assert.throws(() => seedsIn(wrong), { message: 'the recovery key is incomplete or mistyped' })
})

test('backups begin when the key was shown, and the last seven days are kept', async t => {
  const { world, owner, host, made, stored, showKey, pass } = await partners(t)
  assert.equal((await pass(55)).count, 0)
  assert.match(`${owner.problems}`, /run `inxt partner key cdn.team2.org`/)
  const seed = await showKey()
  assert.partialDeepStrictEqual(await pass(70), { count: 1, bytes: 1000 })
  assert.doesNotMatch(`${owner.problems}`, /backup/)
  await owner.stop()
  await owner.start()
  await pass(10)
  assert.equal(made.count, 1)
  for (let day = 0; day < 8; day++) {
    world.skip(dayMs)
    assert.equal((await pass(65)).problem, undefined)
  }
  assert.deepEqual([made.count, (await fs.readdir(stored)).length], [9, 7])
  assert.equal((await host.listed('host'))!.backup!.bytes, 7000)
  assert.ok(!host.received.join().includes(seed))
})

test('the host has each change of the state within a minute, and an idle owner sends nothing', async t => {
  const { world, owner, host, files, stored, showKey, stateAt, pass } = await partners(t)
  const write = t.mock.method(StoredBackups.prototype, 'writeState')
  files
    .set('zone', `next-prices ${randomBytes(100_000).toString('hex')}`)
    .set('rule', 'a rule')
    .set('empty', '')
  await pass(60)
  assert.equal(write.mock.callCount(), 0)
  const seed = await showKey()
  await pass(20)
  const first = (await stateAt(seed))!
  assert.deepEqual(first.files, files)
  files.set('domains.json', 'checked again')
  await world.pass(120)
  assert.equal(write.mock.callCount(), 1)
  files.set('zone', `${files.get('zone')} a record`).delete('rule')
  await world.pass(20)
  const second = (await stateAt(seed))!
  assert.deepEqual(second.files, files)
  assert.ok(second.label.bytes - first.label.bytes < 2000)
  assert.partialDeepStrictEqual(await owner.listed('owner'), { backup: { stateAt: second.label.createdAt } })
  assert.doesNotMatch(host.received.join(), /next-prices/)
  for (let i = 0; i < 12; i++) {
    files.set('zone', randomBytes(100_000 - i).toString('hex'))
    await world.pass(20)
    const { label, files: kept } = (await stateAt(seed))!
    assert.deepEqual(kept, files)
    assert.ok(label.bytes < 400_000)
  }
  assert.equal((await fs.readdir(`${stored}.state`)).length, 1)
})

test('the owner sends the changes that the host has missed, and replaces a state that it has lost', async t => {
  const { world, host, files, stored, showKey, stateAt, pass } = await partners(t)
  const seed = await showKey()
  await pass(20)
  await host.stop()
  await world.pass(30)
  files.set('rule', 'a rule')
  await world.pass(60)
  await host.start()
  await world.pass(20)
  assert.deepEqual((await stateAt(seed))!.files, files)
  await fs.rm(`${stored}.state`, { recursive: true })
  await world.pass(80)
  assert.deepEqual((await stateAt(seed))!.files, files)
  await fs.writeFile(join(`${stored}.state`, (await fs.readdir(`${stored}.state`))[0]!), 'x', { flag: 'r+' })
  files.set('rule', 'another rule')
  await world.pass(20)
  assert.deepEqual((await stateAt(seed))!.files, files)
})

test('a cut, altered or oversized state leaves the last one whole', async t => {
  const { owner, edge, files, showKey, stateAt, isOutdated, pass } = await partners(t, { diskBytes: 100_000 })
  const seed = await showKey()
  await pass(20)
  const before = (await stateAt(seed))!
  const key = new PartnerKey(seed)
  const write = (offset: number, appends: boolean, bytes = offset + 2) => {
    const label = labelFor(key, { ...before.label, bytes }, 'state')
    return callPartner(owner.wire, edge, partnerApi.writeState, {
      key,
      body: { label, offset, part: btoa('ab'), appends },
    })
  }
  await write(0, false, 4)
  await assert.rejects(write(before.label.bytes, true), /does not match its hash/)
  await assert.rejects(write(1, true), /does not continue/)
  await assert.rejects(write(0, false), /does not match its hash/)
  assert.deepEqual(await stateAt(seed), before)
  assert.deepEqual(await isOutdated(seed), [false, false])
  files.set('zone', randomBytes(100_000).toString('hex'))
  assert.match((await pass(30)).problem!, /lacks the latest changes: .*the quota has room for/)
  assert.deepEqual(await isOutdated(seed), [true, true])
  assert.deepEqual(await stateAt(seed), before)
})

test('a test restore sends no state, and a new recovery key gets a state of its own', async t => {
  const { world, owner, files, showKey, stateAt, pass } = await partners(t)
  const seed = await showKey()
  await pass(20)
  const before = await stateAt(seed)
  owner.isReady = false
  files.set('rule', 'a rule')
  await world.pass(40)
  assert.deepEqual(await stateAt(seed), before)
  owner.isReady = true
  const next = await showKey(true)
  await pass(30)
  assert.deepEqual((await stateAt(next))!.files, files)
})

test('a backup that hangs is late', async t => {
  const { world, made, showKey, pass } = await partners(t)
  await showKey()
  await pass(70)
  made.hangs = true
  world.skip(dayMs)
  assert.equal((await pass(10)).problem, undefined)
  world.skip(dayMs / 8)
  assert.match((await pass(10)).problem!, /has no backup of the last day/)
  assert.equal(made.count, 2)
})

test('a backup during which the clock is set is no failure, and is made again at once', async t => {
  const { world, made, showKey, pass } = await partners(t)
  const write = t.mock.method(StoredBackups.prototype, 'write')
  write.mock.mockImplementationOnce(function (this: StoredBackups, ...part) {
    world.skip(365 * dayMs)
    return this.write(...part)
  })
  await showKey()
  const { createdAt, problem } = await pass(10)
  assert.deepEqual([problem, made.count], [undefined, 2])
  assert.ok(world.date() - createdAt! <= 10_000)
})

test('repeated backups of one day displace no earlier day', async t => {
  const { world, stored, upload } = await partners(t)
  world.teams[0]!.isReady = false
  await upload()
  world.skip(dayMs)
  for (let i = 0; i < 8; i++) await upload()
  assert.deepEqual((await fs.readdir(stored)).map(name => name[0]).sort(), ['1', '8', '9'])
})

test('sites come first in the quota, and a backup that does not fit leaves the last one', async t => {
  const { world, owner, made, showKey, pass } = await partners(t, { diskBytes: 100_000 })
  made.bytes = 60_000
  await showKey()
  await pass(65)
  world.skip(dayMs)
  const { count, createdAt } = await pass(10)
  assert.deepEqual([made.count, count], [2, 1])
  await owner.publish('shop', { 'index.html': randomBytes(30_000).toString('hex') })
  await pass(60)
  assert.equal((await owner.listed('owner'))!.copies.find(({ name }) => name === 'shop')!.state, 'current')
  world.skip(dayMs)
  const refused = await pass(170)
  assert.match(refused.problem!, /failed: .*the quota has room for/)
  assert.deepEqual([made.count, refused.createdAt], [4, createdAt])
})

test('a cut, altered or overlong upload replaces nothing, and only the owner gets a backup', async t => {
  const { owner, edge, made, showKey, pass } = await partners(t)
  made.bytes = partnerLimits.partBytes + 1
  const key = new PartnerKey(await showKey())
  const before = await pass(10)
  assert.equal(before.bytes, made.bytes)
  const label = labelFor(key, { number: 2, createdAt: 0, bytes: 4, sha256: hash('sha256', 'abcd') })
  const write = (offset: number, text: string, caller = key) =>
    callPartner(owner.wire, edge, partnerApi.writeBackup, {
      key: caller,
      body: { label, offset, part: btoa(text) },
    })
  await write(0, 'ab')
  assert.deepEqual(await pass(0), before)
  await assert.rejects(write(2, 'xx'), /does not match its hash/)
  await assert.rejects(write(2, 'cd'), /does not continue/)
  await assert.rejects(write(0, 'abcde'), /does not continue/)
  const other = new PartnerKey('1'.repeat(64))
  await assert.rejects(write(0, 'abcd', other), { code: 'access/denied' })
  const { backups } = await callPartner(owner.wire, edge, partnerApi.backups, { key })
  const call = { key: other, body: { label: backups[0]!, offset: 0 } }
  await assert.rejects(callPartner(owner.wire, edge, partnerApi.readBackup, call), { code: 'access/denied' })
  assert.deepEqual(await pass(0), before)
})

test('a backup that the host has relabelled or cut does not count, and is made again', async t => {
  const { stored, showKey, pass } = await partners(t)
  await showKey()
  const changes = [
    (name: string) => fs.truncate(join(stored, name), 10),
    (name: string) => fs.rename(join(stored, name), join(stored, name.replace(/^1/, '0'))),
  ]
  for (const change of changes) {
    assert.equal((await pass(65)).count, 1)
    await change((await fs.readdir(stored))[0]!)
    assert.match((await pass(0)).problem!, /has no backup of the last day/)
  }
})

test('a test restore makes no backup, and each edge of the host gets one', async t => {
  const { owner, second, id, made, showKey, pass } = await partners(t, { hostEdges: 2 })
  owner.isReady = false
  await showKey()
  await pass(10)
  assert.equal(made.count, 0)
  owner.isReady = true
  assert.equal((await pass(10)).count, 1)
  assert.equal((await second!.backups!.storedFor(id).list()).length, 1)
})

test('a host that fails to list backups is a problem of the backup only', async t => {
  const { owner, made, showKey, pass } = await partners(t)
  const { request } = owner.wire
  owner.wire.request = async (edge, sent) =>
    sent.target.includes('/backups') ? { status: 404, body: new Uint8Array() } : request(edge, sent)
  await pass(0)
  await showKey()
  assert.match((await pass(10)).problem!, /404/)
  assert.deepEqual([made.count, (await owner.listed('owner'))!.problems], [0, []])
})

test('a host that takes offers and refuses to list the backups is a problem', async t => {
  const { owner, showKey, pass } = await partners(t)
  await showKey()
  await pass(10)
  const { request } = owner.wire
  const body = Buffer.from(JSON.stringify({ code: 'state/unwritten', what: 'the disk fails' }))
  owner.wire.request = async (edge, sent) =>
    sent.target.includes('/backups') ? { status: 400, body } : request(edge, sent)
  assert.match((await pass(0)).problem!, /lists no backups: .*the disk fails/)
})

test('a missing backup neither hides a later problem, nor makes a short one known', async t => {
  const { world, owner, host, pass } = await partners(t)
  owner.nameServers = [`a.ns.${host.suffix}`]
  await pass(55)
  const lasting = `backup at ${host.suffix}`
  host.isReachable = false
  await world.pass(20)
  assert.deepEqual(owner.subjects, [lasting])
  await world.pass(35)
  assert.deepEqual(owner.subjects, [host.suffix, lasting])
})

/** The quota has room for one backup. The owner returns a day after the third, with the state of one of them. */
async function restoredFrom(t: TestContext, number: number) {
  const all = await partners(t, { diskBytes: 100_000 })
  const { world, owner, made, showKey, pass } = all
  made.bytes = 60_000
  await showKey()
  for (let day = 0; day < 3; day++) {
    await pass(65)
    world.skip(dayMs)
  }
  await owner.stop()
  made.restores[number - 1]!()
  await owner.start()
  return all
}

test('a network that was restored from an older archive replaces no backup until it is told to', async t => {
  const { world, made, upload, pass } = await restoredFrom(t, 2)
  assert.match((await pass(70)).problem!, /has newer ones than this network was restored from/)
  assert.equal(made.count, 3)
  await upload()
  assert.equal((await pass(10)).problem, undefined)
  world.skip(dayMs)
  assert.deepEqual([(await pass(10)).problem, made.count], [undefined, 4])
})

/** The owner makes an archive, changes a rule if `isChanged`, and returns with the archive while its host is silent. */
async function restoredFromFile(t: TestContext, isChanged: boolean, laterBackups = 0) {
  const all = await partners(t)
  const { world, owner, host, id, files, showKey, stateAt, upload, pass } = all
  const seed = await showKey()
  await pass(70)
  const [restore, createdAt] = [owner.network.snapshotOfFiles(), world.date()]
  if (isChanged) files.set('rule', 'a password')
  for (let i = 0; i < laterBackups; i++) await upload()
  await pass(30)
  const before = await stateAt(seed)
  await owner.stop()
  restore()
  files.delete('rule')
  host.isReachable = false
  const usual = owner.backups!
  owner.backups = { ...usual, restoredFrom: { [id]: createdAt } }
  await owner.start()
  await world.pass(10)
  // Only the first start knows of the restore.
  owner.backups = usual
  await owner.stop()
  await owner.start()
  host.isReachable = true
  return { ...all, seed, before }
}

test('a restore from a file learns what it would lose, or that the partner may know more', async t => {
  const { world, owner, host, edge, files, showKey, upload, pass } = await partners(t)
  const stage = await fs.mkdtemp(join(tmpdir(), 'inxt-stage-'))
  t.after(() => fs.rm(stage, { recursive: true, force: true }))
  await fs.mkdir(join(stage, 'data'))
  const saved = [{ name: host.suffix, seed: await showKey(), edges: [edge] }]
  await pass(70)
  const createdAt = world.date()
  const compare = () => compareWithPartners(owner.wire, saved, stage, createdAt)
  assert.deepEqual(await compare(), { lostChanges: undefined, doubts: [] })
  files.set('statements/rules.json', 'a password')
  await pass(30)
  const find = () => findNewerStates(owner.wire, saved, stage, createdAt)
  assert.deepEqual(await find(), { ahead: saved, silent: [] })
  for (const [name, text] of files) await writeWhole(join(stage, 'data', name), text)
  assert.deepEqual(await find(), { ahead: [], silent: [] }, 'only the date is later')
  await fs.rm(join(stage, 'data', 'statements', 'rules.json'))
  assert.match(
    (await compare()).lostChanges!,
    /since: \S+rules\.json\. `inxt edge restore --partner cdn.team2.org`.* But keep the file, because/,
  )
  await upload()
  assert.doesNotMatch((await compare()).lostChanges!, /keep the file/)
  host.isReachable = false
  assert.deepEqual(await find(), { ahead: [], silent: saved })
  const { lostChanges, doubts } = await compare()
  assert.equal(lostChanges, undefined)
  assert.match(`${doubts}`, /may have a newer state/)
  host.isReachable = true
  await showKey(true)
  await pass(30)
  assert.match((await compare()).lostChanges!, /for a newer recovery key/)
})

test('a network that was restored from a file replaces no newer state until it is told to', async t => {
  const { world, owner, files, made, seed, before, showKey, stateAt, isOutdated, upload, pass } =
    await restoredFromFile(t, true)
  const { problem } = await pass(70)
  assert.deepEqual(await stateAt(seed), before)
  assert.match(problem!, /has newer ones than this network was restored from/)
  assert.deepEqual(await isOutdated(seed), [true, true])
  await assert.rejects(showKey(true), { code: 'input/declined' })
  await owner.stop()
  world.skip(dayMs)
  await owner.start()
  await pass(70)
  assert.deepEqual([await stateAt(seed), made.count], [before, 1])
  await upload()
  assert.equal((await pass(30)).problem, undefined)
  assert.deepEqual((await stateAt(seed))!.files, files)
})

test('the next backup ends the pause, also if the host has lost its backups meanwhile', async t => {
  const { opened, id, stored, upload, pass } = await restoredFromFile(t, true, 3)
  assert.match((await pass(70)).problem!, /has newer ones/)
  await fs.rm(stored, { recursive: true })
  const partnerships = await opened.mock.calls.at(-1)!.result!
  await upload(Number(partnerships.list(id, 'last backup')))
  assert.equal((await pass(70)).problem, undefined)
})

for (const seconds of [0, 70])
  test(`an archive made ${seconds} s after such a restore replaces no newer state either`, async t => {
    const { world, owner, id, seed, before, stateAt, pass } = await restoredFromFile(t, true)
    await world.pass(seconds)
    await owner.stop()
    owner.backups = { ...owner.backups!, restoredFrom: { [id]: world.date() } }
    await owner.start()
    assert.match((await pass(70)).problem!, /has newer ones/)
    assert.deepEqual(await stateAt(seed), before)
  })

test('a network that was restored from a file with all changes goes on sending them', async t => {
  const { files, seed, stateAt, pass } = await restoredFromFile(t, false)
  for (const rule of ['a rule', 'another rule']) {
    files.set('rule', rule)
    assert.equal((await pass(70)).problem, undefined)
    assert.deepEqual((await stateAt(seed))!.files, files)
  }
})

test('a new key gives up newer backups only with consent', async t => {
  const { opened, id, made, listWith, showKey, upload, pass } = await restoredFrom(t, 2)
  const old = await showKey()
  await assert.rejects(showKey(true), { code: 'input/declined', message: /has newer backups/ })
  await pass(10)
  assert.deepEqual([await showKey(), made.count], [old, 3])
  const seed = await showKey(true, true)
  await pass(10)
  const partnerships = await opened.mock.calls.at(-1)!.result!
  await upload(Number(partnerships.list(id, 'last backup')))
  assert.equal((await listWith(seed))[0]!.number, 4)
})

test('a change by an edge that missed the new key applies, and brings back no revoked key', async t => {
  const { opened, owner, host, listWith, showKey, pass } = await partners(t)
  const [ofOwner, ofHost] = await Promise.all(opened.mock.calls.slice(-2).map(({ result }) => result))
  const [owned, hosted] = [ofOwner!.owned()[0]!, ofHost!.hosted()[0]!]
  const seed = await showKey(true)
  await pass(10)
  const quota = { ...hosted.quota, trafficBytes: 2_000_000 }
  await Promise.all([ofOwner!.put(owned), ofHost!.put({ ...hosted, quota }), pass(5)])
  assert.deepEqual([await showKey(), ofHost!.hosted()[0]!.quota], [seed, quota])
  await assert.rejects(listWith(owned.seed), /was replaced/)
  assert.equal((await owner.listed('owner'))!.state, 'current')
  await Promise.all([ofOwner!.put({ ...owned, endedBy: 'owner' }), pass(70)])
  assert.equal((await host.listed('host'))!.state, 'ended')
})

test('a network that was restored from the newest backup goes on making them', async t => {
  const { made, pass } = await restoredFrom(t, 3)
  assert.deepEqual([(await pass(10)).problem, made.count], [undefined, 4])
})

test('an edge of the host that has no backups gets a number above those of its silent sibling', async t => {
  const { owner, second, stored, upload } = await partners(t, { hostEdges: 2 })
  owner.isReady = second!.isReachable = false
  await assert.rejects(upload(50), /is silent/)
  assert.match(`${await fs.readdir(stored)}`, /^51-/)
})

test('backups pause only when a person who got the key is removed or gets a lower role', async t => {
  const { world, owner, host, made, showKey, isOutdated, pass } = await partners(t)
  const setRole = (account: string, role: 'administrator' | 'viewer') =>
    owner.members.apply({
      kind: 'changed',
      block: 2,
      by: 'server',
      change: { kind: 'role', account, role, sites: 'all' },
    })
  const remove = (account: string) => owner.members.apply({ kind: 'removed', block: 3, account })
  for (const account of ['server', 'ada', 'bob', 'eve']) {
    owner.members.apply({ kind: 'joined', block: 1, account, name: account, isEdge: account === 'server' })
    setRole(account, 'administrator')
    owner.administrator = account
    if (account !== 'eve') await showKey()
    await pass(5)
  }
  for (const account of ['eve', 'server']) remove(account)
  assert.deepEqual((await owner.listed('owner'))!.problems, [])
  owner.administrator = 'ada'
  const seed = await showKey()
  assert.deepEqual(await isOutdated(seed), [false, false])
  remove('ada')
  setRole('bob', 'viewer')
  await pass(50)
  assert.deepEqual(await isOutdated(seed), [true, true])
  for (const problems of [owner.problems, (await owner.listed('owner'))!.problems])
    assert.match(`${problems}`, /ada(,| and) bob got the recovery key/)
  world.skip(dayMs)
  assert.deepEqual([(await pass(70)).count, made.count], [1, 1])
  owner.administrator = 'server'
  const next = await showKey(true)
  assert.deepEqual([(await pass(10)).count, made.count], [1, 2])
  assert.doesNotMatch(`${owner.problems}`, /recovery key/)
  await pass(10)
  await host.stop()
  await host.start()
  assert.equal((await isOutdated(next))[1], false)
})

test('a replaced key is valid until the new one has a backup', async t => {
  const { owner, edge, made, stored, listWith, showKey, pass } = await partners(t, { diskBytes: 100_000 })
  made.bytes = 60_000
  const first = await showKey()
  await pass(10)
  made.bytes = 200_000
  const second = await showKey(true)
  await pass(10)
  const third = await showKey(true)
  await pass(10)
  assert.equal((await listWith(first)).length, 1)
  assert.match(`${(await owner.listed('owner'))!.problems}`, /accepts the old recovery key/)
  made.bytes = 60_000
  await owner.stop()
  await owner.start()
  await pass(15)
  assert.deepEqual([await showKey(), (await listWith(third)).length], [third, 1])
  assert.equal((await fs.readdir(stored)).length, 1)
  for (const seed of [first, second]) {
    const key = new PartnerKey(seed)
    const body = { key: key.peer, revokesOthers: true }
    await assert.rejects(listWith(seed), /was replaced/)
    await assert.rejects(callPartner(owner.wire, edge, partnerApi.setKey, { key, body }), /was replaced/)
    await assert.rejects(callPartner(owner.wire, edge, partnerApi.sync, { key, body: {} }), /was replaced/)
  }
  const { state, problems } = (await owner.listed('owner'))!
  assert.deepEqual([state, problems], ['current', []])
})

test('a test restore and a lost answer of the host leave the key as it is', async t => {
  const { owner, listWith, showKey, pass } = await partners(t)
  const seed = await showKey()
  await pass(10)
  owner.isReady = false
  await assert.rejects(showKey(true), /test restore/)
  owner.isReady = true
  const { request } = owner.wire
  owner.wire.request = (edge, sent) =>
    request(edge, sent).then(() => ({ status: 502, body: new Uint8Array() }))
  await assert.rejects(showKey(true), /has not accepted a new key/)
  owner.wire.request = request
  await pass(10)
  assert.deepEqual([await showKey(), (await listWith(seed)).length], [seed, 1])
})

test('a restore with the old key finds the copies that were sent with the new one', async t => {
  const { owner, made, showKey, pass } = await partners(t, { diskBytes: 100_000 })
  await showKey()
  await pass(10)
  made.bytes = 200_000
  await showKey(true)
  await owner.publish('shop', { 'index.html': 'second' })
  await pass(20)
  await owner.stop()
  made.restores[0]!()
  await owner.publish('shop', { 'index.html': 'first' })
  await owner.start()
  await pass(10)
  assert.equal((await owner.listed('owner'))!.copies.find(({ name }) => name === 'shop')!.state, 'newer')
})
