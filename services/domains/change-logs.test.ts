import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { silentLog } from '../../base/io/log.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { Team } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { beginZone } from '../../resolver/changes/begin-zone.ts'
import { certificateText } from '../../resolver/changes/change.ts'
import { type Author, keyAuthor } from '../../resolver/changes/change-key.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { keyLogName } from '../../resolver/changes/key-log.ts'
import { adding, changeOf, dataAt } from '../../resolver/changes/testing-changes.ts'
import { ChangeLogs } from './change-logs.ts'
import { ChangeRights } from './change-rights.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }

const authorOf = (by: Wallet): Author => ({ by: 'owner', sign: text => by.signMessage(text) })
const granting = (key: Author) => (draft: Draft) => {
  draft.extras.grant = { id: key.by, name: key.by.slice(0, 8), names: ['*'], types: ['*'], boxes: [] }
}

async function start(t: TestContext, bytesMax: number, team = new Team()) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-changes-'))
  t.after(() => rm(folder, { recursive: true }))
  const settings = { ...settingsFrom([]), 'zones.bytesMax': bytesMax }
  const context = {
    settings,
    folder,
    log: silentLog,
    meter: createMeter(),
    date: Date.now,
    clockHistory: realClockHistory,
  }
  const open = () =>
    ChangeLogs.open({
      ...context,
      network: 'test',
      damage: new DamagedFiles(folder, silentLog, () => 'irreplaceable').refresh(),
      standingOf: ({ domain }) => (domain === claimant.domain ? 'served' : undefined),
      rights: new ChangeRights(
        () => team,
        () => 'shop',
        context,
      ),
    })
  const logs = await open()
  const soa = { ttlS: 60, data: 'example.com. hostmaster.example.com. 0 60 60 60 60' }
  const { signed } = await changeOf(logs.get(claimant), draft => draft.add('@', 'SOA', soa), {
    by: 'owner',
    sign: text => wallet.signMessage(text),
  })
  return { folder: join(folder, 'domains'), logs, open, signed, settings }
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
  await assert.rejects(restarted.add(claimant, [signed]), /is damaged/)
  await assert.rejects((await open()).addFromEdge(claimant, [signed]), /is damaged/)
  await restarted.repair(claimant, [signed])
  assert.equal(restarted.isUnstored(claimant), false)
})

test('the records of a removed member stay, and only its heir can change them', async t => {
  const heirWallet = new Wallet(`0x${'22'.repeat(32)}`)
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
  assert.deepEqual(
    [logs.rights.isOrphaned(log, oldKey.by), logs.rights.isOrphaned(log, newKey.by)],
    [true, false],
  )
  team.apply({ block: 4, kind: 'joined', account: owner })
  await assert.rejects(propose(oldKey, adding('a TXT rejoined')), { code: 'access/denied' })
  assert.equal(logs.rights.isOrphaned(log, oldKey.by), true)
  const late = await start(t, 100_000, team)
  assert.equal((await late.logs.addFromEdge(claimant, log.beyond([]))).digest, log.digest)
})

const accountOf = ({ address }: Wallet): string => address.toLowerCase()
const walletOf = (byte: string): Wallet => new Wallet(`0x${byte.repeat(32)}`)
const [admin, bob, viewer, ci] = [walletOf('21'), walletOf('22'), walletOf('23'), walletOf('24')]

/** The claimant and bob publish the site of the domain. */
async function startTeam(t: TestContext) {
  const team = new Team()
  const change = (by: Wallet, change: TeamChange) =>
    team.apply({ block: 1, kind: 'changed', change, by: accountOf(by) })
  for (const member of [admin, wallet, bob, viewer])
    team.apply({ block: 1, kind: 'joined', account: accountOf(member) })
  change(admin, { kind: 'founded', administrators: [accountOf(admin)] })
  for (const member of [wallet, bob])
    change(admin, { kind: 'role', account: accountOf(member), role: 'publisher', sites: ['shop'] })
  change(admin, { kind: 'role', account: accountOf(viewer), role: 'viewer', sites: 'all' })
  const { logs, signed } = await start(t, 100_000, team)
  await logs.add(claimant, [], signed)
  const sign = async (by: Author, edit: (draft: Draft) => void, id = claimant) =>
    (await changeOf(logs.get(id), edit, by)).signed
  return {
    team,
    logs,
    change,
    remove: (member: Wallet) => team.apply({ block: 2, kind: 'removed', account: accountOf(member) }),
    propose: async (by: Author, edit: (draft: Draft) => void, id = claimant) =>
      logs.add(id, [], await sign(by, edit, id)),
    /** Asserts that a change is rejected both as a new one and as one relayed by another edge. */
    async assertRefused(by: Author, message: RegExp) {
      const [before, late] = [logs.get(claimant), await sign(by, adding('a TXT refused'))]
      await assert.rejects(logs.add(claimant, [], late), { code: 'access/denied', message })
      assert.equal(await logs.add(claimant, [late]), before)
    },
  }
}

test('the members of a team change one log, and the changes of those who left stay', async t => {
  const { team, logs, change, remove, propose, assertRefused } = await startTeam(t)
  await propose(authorOf(bob), adding('a TXT bob'))
  await assertRefused(authorOf(viewer), /is a viewer/)
  await assert.rejects(propose(authorOf(ci), adding('a TXT stranger')), /neither a member nor a key/)
  remove(wallet)
  await assertRefused(authorOf(wallet), /was removed/)
  await propose(authorOf(admin), adding('a TXT admin'))
  change(admin, { kind: 'role', account: accountOf(bob), role: 'publisher', sites: ['other'] })
  await assertRefused(authorOf(bob), /has no right to example\.com/)
  const late = await start(t, 100_000, team)
  const log = await late.logs.addFromEdge(claimant, logs.get(claimant).beyond([]))
  assert.deepEqual(dataAt(log, 'a', 'TXT'), ['"admin"', '"bob"'])
  const { signed } = await changeOf(log, adding('a TXT stranger'), authorOf(ci))
  await assert.rejects(late.logs.addFromEdge(claimant, [signed]), { code: 'access/denied' })
})

test('a domain that a team has added shows only sites to which the author has a right', async t => {
  const { logs, change, propose } = await startTeam(t)
  const key = keyAuthor(Uint8Array.of(1))
  await propose(authorOf(bob), granting(key))
  change(wallet, { kind: 'domainsAdded', domains: [claimant.domain] })
  await propose(authorOf(admin), adding('a SITE intranet'))
  for (const by of [authorOf(bob), key]) {
    await assert.rejects(propose(by, adding('b SITE intranet')), /needs a right to its site.*to intranet/)
    const before = logs.get(claimant)
    const { signed } = await changeOf(before, adding('b SITE intranet'), by)
    assert.equal(await logs.add(claimant, [signed]), before)
  }
  await propose(authorOf(bob), draft => {
    adding('b SITE shop')(draft)
    draft.extras.isComplete = true
  })
  assert.deepEqual(dataAt(logs.get(claimant), 'a', 'SITE'), ['intranet'])
})

test('a key of a domain ends with the rights of its maker, until a member adopts it', async t => {
  const { logs, remove, propose, assertRefused } = await startTeam(t)
  const key = keyAuthor(Uint8Array.of(1))
  await propose(authorOf(bob), granting(key))
  await propose(key, adding('a TXT before'))
  remove(bob)
  await assertRefused(key, /only while its creator may.*was removed/)
  await propose(authorOf(admin), granting(key))
  await propose(key, adding('a TXT after'))
  assert.deepEqual(dataAt(logs.get(claimant), 'a', 'TXT'), ['"after"', '"before"'])
})

test('an API token changes its domains by a certificate, until it is revoked or expires', async t => {
  const { team, logs, change, propose, assertRefused } = await startTeam(t)
  const [account, secret] = [accountOf(ci), Uint8Array.of(2)]
  const keyLog = { domain: keyLogName(account), owner: account }
  const certifiedBy = async (signer: Wallet, network = 'test') =>
    keyAuthor(secret, await signer.signMessage(certificateText(network, keyAuthor(secret).by)))
  const tsig = await certifiedBy(ci)
  const made = {
    kind: 'key',
    account,
    name: 'ci',
    sites: [],
    domains: ['example.com'],
    scopes: ['dns'],
  } as const
  await assert.rejects(propose(authorOf(ci), granting(tsig), keyLog), { code: 'name/invalid' })
  change(bob, made)
  await assert.rejects(propose(authorOf(bob), granting(tsig), keyLog), { code: 'access/denied' })
  await assert.rejects(propose(authorOf(ci), granting(tsig), { ...keyLog, owner: claimant.owner }), {
    code: 'name/invalid',
  })
  await propose(authorOf(ci), granting(tsig), keyLog)
  const countFor = (domain: string): number => logs.keyLogsFor({ ...claimant, domain }).length
  assert.deepEqual([countFor('example.com'), countFor('example.org')], [1, 0])

  await propose(authorOf(ci), adding('a TXT command'))
  await propose(tsig, adding('a TXT update'))
  await assert.rejects(propose(tsig, granting(keyAuthor(Uint8Array.of(3)))), /records only/)
  await assert.rejects(propose(await certifiedBy(ci, 'other'), adding('a TXT x')), { code: 'access/denied' })
  const stolen = { ...keyAuthor(Uint8Array.of(3)), certificate: tsig.certificate }
  await assert.rejects(propose(stolen, adding('a TXT x')), { code: 'access/denied' })

  change(bob, { ...made, untilAt: Date.now() })
  await assertRefused(tsig, /expired/)
  change(bob, made)
  change(admin, { kind: 'revoked', account })
  for (const by of [tsig, authorOf(ci)]) await assertRefused(by, /was revoked/)
  assert.equal(countFor('example.com'), 0)
  const late = await start(t, 100_000, team)
  const log = await late.logs.addFromEdge(claimant, logs.get(claimant).beyond([]))
  assert.deepEqual(dataAt(log, 'a', 'TXT'), ['"command"', '"update"'])
})

test('a domain without a site refuses a published zone file', async t => {
  const { change, propose } = await startTeam(t)
  const publishing = (draft: Draft) => {
    draft.extras.published = 'bafybeihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku'
  }
  change(wallet, { kind: 'domainsAdded', domains: [claimant.domain] })
  await assert.rejects(propose(authorOf(admin), publishing), /zone file needs a site/)
})

test('a released log is copied and keeps its space for 30 days, but takes no change', async t => {
  const { team, change } = await startTeam(t)
  const released = { ...claimant, domain: 'released.example' }
  const domains = [released.domain]
  const release = (daysAgo: number): void => {
    change(wallet, { kind: 'domainsAdded', domains })
    const at = Date.now() - daysAgo * 86_400_000
    team.apply({
      block: 1,
      at,
      kind: 'changed',
      by: claimant.owner,
      change: { kind: 'domainsRemoved', domains },
    })
  }
  const { logs, settings } = await start(t, 1_000_000, team)
  const many = (draft: Draft): void => {
    beginZone(draft)
    for (let i = 0; i < 400; i++) adding(`h${i} TXT ${'x'.repeat(200)}`)(draft)
  }
  const { signed } = await changeOf(logs.get(released), many, authorOf(wallet))
  release(29)
  await assert.rejects(logs.add(released, [], signed), { code: 'name/invalid' })
  settings['zones.totalBytesMax'] = 1.5 * (await logs.addFromEdge(released, [signed])).bytes
  logs.requireReadable(released)

  const other = (await changeOf(logs.get(claimant), many, authorOf(wallet))).signed
  await assert.rejects(logs.add(claimant, [], other), { code: 'store/full' })
  release(31)
  change(admin, { kind: 'domainsAdded', domains })
  assert.throws(() => logs.requireReadable(released), { code: 'name/invalid' })
  await logs.add(claimant, [], other)
  assert.equal(logs.find(released), undefined)
})
