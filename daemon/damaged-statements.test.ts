// What the readers of each kind of statement answer while its file is damaged. Rules and the history have such tests
// beside their sources.

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import * as v from 'valibot'
import { peerApi } from '../base/api/peers.ts'
import { DamageFault } from '../base/io/damaged-files.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { parseCid } from '../content/dag/cid.ts'
import { versionLabel } from '../edge/sites/version-hosts.ts'
import { callRoute } from '../edge/testing-routes.ts'
import type { PublishedApplication } from '../features/containers/service/applications.ts'
import { openStandbyMachines } from '../features/containers/service/standby-machines.ts'
import { discoveryApi } from '../features/discovery/api.ts'
import { openDiscovery } from '../features/discovery/service/discovery.ts'
import { PinNotes } from '../features/ipfs/service/pin-notes.ts'
import type { Records } from '../overlay/records/records.ts'
import { Roster } from '../registry-contract/names/roster.ts'
import { pinSource } from '../registry-contract/signed/pinning-key.ts'
import { HealthChecks } from '../services/health/health-checks.ts'
import { Notices, noticeKind } from '../services/notifications/notices.ts'
import { TeamPrivacy, type TeamPrivacyOptions } from '../services/privacy/team-privacy.ts'
import { type VersionSources, VersionVisibility } from '../services/privacy/version-visibility.ts'
import { copyRoutes } from '../services/publish/copy-routes.ts'
import { KeptVersions } from '../services/publish/kept-versions.ts'
import { type NoteRules, noteKind } from '../services/publish/note-statements.ts'
import { createCidSubdomains } from '../services/publish/roots-with-subdomain.ts'
import { type TestEdgeOptions, TestNetwork } from '../services/testing-host.ts'

const lostRoot = 'bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku'

/** Starts the second edge of a private network with a mark for `file`. */
async function startDamaged(t: TestContext, file: string, options: TestEdgeOptions = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-statements-'))
  const network = Object.assign(new TestNetwork(), { trustsEdges: true })
  t.after(async () => {
    await network.stop(2)
    await rm(folder, { recursive: true })
  })
  const other = network.start(1)
  const host = network.start(2, { ...options, folder })
  host.damage.mark(file, 'it is empty')
  return { network, other, host, repair: () => host.damage.resolve(file) }
}

test('with damaged notes, no host of a version is denied, and a leaving edge hands all over', async t => {
  const { host, repair } = await startDamaged(t, 'statements/versions.json')
  const rules = { nameOf: () => ({ owner: '', root: undefined }), now: () => 0 } as unknown as NoteRules
  const notes = await host.statements.open(noteKind(rules, () => {}))
  const kept = new KeptVersions({
    ...rules,
    notes,
    wasLive: async () => true,
    clockHistory: { hasAge: () => false },
  })
  const network = { named: { has: () => false }, name: () => undefined } as never
  const subdomains = createCidSubdomains(network, undefined, kept, settingsFrom([]))!
  const sources: Partial<VersionSources> = { sites: () => [], zones: () => [] }
  const privacy = new TeamPrivacy({
    roster: () => new Roster([]),
    versions: new VersionVisibility(sources as VersionSources),
    requireVersionList: () => kept.requireIntact(),
  } as TeamPrivacyOptions)
  const pinnedSites = { roots: () => ({ complete: [parseCid(lostRoot)] }) }
  const routes = copyRoutes({ network, kept, pinnedSites } as never)
  const byName = () => kept.find('shop', versionLabel(lostRoot, 'shop')!)
  const inTeam = () => privacy.accessTo(lostRoot, [], { client: '' })

  await assert.rejects(byName(), DamageFault)
  await assert.rejects(inTeam(), DamageFault)
  assert.throws(() => subdomains.isServed(lostRoot), DamageFault)
  assert.equal(subdomains.isRoot(lostRoot), true)
  assert.deepEqual(await callRoute(routes, peerApi.copies), {
    copies: [{ root: lostRoot, site: undefined }],
  })

  repair()
  assert.equal(await byName(), undefined)
  assert.equal(await inTeam(), 'withheld')
  assert.equal(subdomains.isServed(lostRoot), false)
  assert.equal(subdomains.isRoot(lostRoot), false)
  assert.deepEqual(await callRoute(routes, peerApi.copies), { copies: [] })
})

test('damaged pins fail for a pinned site, but not for one that follows another source', async t => {
  const { host, repair } = await startDamaged(t, 'statements/pins.json')
  const notes = await PinNotes.open(host, () => undefined)
  const source = pinSource(`0x${'11'.repeat(32)}`)
  assert.throws(() => notes.get('shop', source), DamageFault)
  assert.equal(notes.get('shop', 'example.org'), undefined)
  repair()
  assert.equal(notes.get('shop', source), undefined)
})

test('damaged notifications are not shown as unset', async t => {
  const { host } = await startDamaged(t, 'statements/notifications.json')
  const notices = new Notices(await host.statements.open(noticeKind), host.date)
  await assert.rejects(notices.fetch(), DamageFault)
})

test('an application is not found without its standby machines', async t => {
  const { host, repair } = await startDamaged(t, 'statements/standbys.json')
  const published = { root: lostRoot } as PublishedApplication
  const { find } = await openStandbyMachines(host, async name => (name === 'app' ? published : undefined))
  await assert.rejects(find('app', new AbortController()), DamageFault)
  assert.equal(await find('site', new AbortController()), undefined)
  repair()
  assert.equal(await find('app', new AbortController()), published)
})

test('services are not listed without the private ones', async t => {
  const records = { range: async () => [] } as Partial<Records> as Records
  const peers = { records, verify: () => false }
  const { host, repair } = await startDamaged(t, 'statements/services.json', { peers })
  Object.assign(host, { addresses: { announced: [], listening: [] } })
  const { routes } = await openDiscovery(host, () => false, await HealthChecks.open(host))
  const list = () => callRoute(routes, discoveryApi.services, { params: { domain: 'shop.inxt' } })
  await assert.rejects(list(), DamageFault)
  repair()
  assert.partialDeepStrictEqual(await list(), { services: [] })
})

test('another edge repairs a damaged kind', async t => {
  const { network, other, host } = await startDamaged(t, 'statements/words.json')
  const kind = {
    name: 'words',
    schema: v.string(),
    subjectOf: () => '',
    judge: () => 'new' as const,
    isNeeded: () => true,
  }
  const theirs = await other.statements.open(kind)
  const own = await host.statements.open(kind)
  theirs.add('shop', 'kept')
  assert.throws(() => own.add('shop', 'new'), DamageFault)
  await network.pass(6000)
  assert.deepEqual([own.of('shop'), host.damage.list()], [['kept'], []])
})
