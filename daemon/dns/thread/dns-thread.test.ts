// A real thread with real sockets. The main thread's responder refuses everything, which shows who has answered.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { after, test } from 'node:test'
import type { Worker } from 'node:worker_threads'
import { realClock } from '../../../base/io/clock.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { createLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { createZoneResponder } from '../../../resolver/authoritative/responder.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { PrefixMap } from '../../../resolver/selection/prefix-map.ts'
import { rcodes, types } from '../../../resolver/wire/codes.ts'
import { rcodeOf } from '../../../resolver/wire/message.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import type { LiveEdge } from '../../../services/live-edges.ts'
import { noIsolation } from '../../../services/monitoring/isolation.ts'
import { standingsOf } from '../../../services/reputation/edge-scores.ts'
import { createProtection } from '../responder-options.ts'
import { DnsThread } from './dns-thread.ts'
import type { SiteCopy, Snapshot } from './messages.ts'
import { answerPassedQueries } from './passed-queries.ts'

const [server, port] = ['127.0.92.77', 5377]
const settings = { ...settingsFrom([]), 'edge.suffix': 'inxt', 'edge.address': server, 'dns.port': port }
const live = [
  { peer: 'a', peerKey: '0x0123456789', address: '192.0.2.1', ipv6: '', httpsPort: 0 } as LiveEdge,
]
const site: SiteCopy = { contentCid: 'bafy', sequence: 1, expiresAt: Infinity, edgePolicy: undefined }
const sites = new Map(Array.from({ length: 1200 }, (_, i) => [`site-${i}`, site]))
const zones: Zone[] = []
const current: Snapshot = {
  edges: { live, ready: live, members: live, registered: live, preferred: [], withdrawals: new Map() },
  distances: new Map(),
  isolation: noIsolation,
  standings: standingsOf([], new Map(), () => 1),
  countries: new Map(),
  prices: new Map(),
  clientMap: new PrefixMap<never>().data(),
  survey: new Map(),
  shares: new Map(),
  claimedDomains: new Set(['claimed.test']),
  services: { sites: new Set(['site-7']), closed: [] },
  serial: 1,
  isStale: false,
  takenAt: Infinity,
}
let snapshot = current
const started = once(process, 'worker')
const thread = new DnsThread({
  settings,
  log: createLog({ name: 'test', level: 'silent' }),
  protection: createProtection(settings),
  hasStartPage: false,
  state: {
    snapshot: () => snapshot,
    zones: () => zones,
    labels: () => sites.keys(),
    siteOf: label => sites.get(label),
  },
})
const mainMeter = createMeter()
const respond = createZoneResponder({ meter: mainMeter })
thread.group.each(link => answerPassedQueries(link, { respond, transfer: () => undefined }))
after(() => thread[Symbol.asyncDispose]())

const rcodeFor = async (name: string, timeoutMs = 10_000): Promise<number> =>
  rcodeOf(await queryDns({ server, port, name, type: types.A, timeoutMs }))
const hasAllNames = async (): Promise<boolean> =>
  (await rcodeFor('none.inxt', 200).catch(() => {})) === rcodes.NXDOMAIN

async function isPassed(name: string): Promise<boolean> {
  const counter = mainMeter.counter('dns.query.udp')
  const before = counter.value
  await rcodeFor(name)
  return counter.value > before
}

await thread.listen()
await eventually('the thread has all names', hasAllNames)

test('a change is answered while the main thread is blocked right after it', async () => {
  sites
    .set('new', site)
    .set('expired', { ...site, expiresAt: 1 })
    .delete('site-0')
  thread.changed(['new', 'expired', 'site-0'])
  await Promise.resolve()
  const program = `
    const resolver = new dns.promises.Resolver()
    resolver.setServers(['${server}:${port}'])
    const ask = label => resolver.resolve4(label + '.inxt').catch(error => error.code)
    Promise.all(['new', 'site-1199', 'expired', 'site-0'].map(ask)).then(all => console.log(all.join()))`
  const output = execFileSync(process.execPath, ['-e', program], { encoding: 'utf8' })
  assert.equal(output, '192.0.2.1,192.0.2.1,ENOTFOUND,ENOTFOUND\n')
})

test('no query overtakes a change, also under traffic', async () => {
  const register = async (lane: number): Promise<void> => {
    for (let i = 0; i < 30; i++) {
      const label = `lane-${lane}-${i}`
      sites.set(label, site)
      thread.changed([label])
      assert.equal(await rcodeFor(`${label}.inxt`), rcodes.NOERROR)
    }
  }
  await Promise.all([1, 2, 3, 4, 5, 6].map(register))
})

test('only challenges, services, roots and claimed domains reach the main thread', async () => {
  for (const name of ['_acme-challenge.site-1.inxt', 'db.site-7.inxt', 'bafy.ipfs.inxt', 'www.claimed.test'])
    assert.equal(await isPassed(name), true, name)
  for (const name of ['site-7.inxt', 'db.site-1.inxt', 'none.inxt', 'unclaimed.test'])
    assert.equal(await isPassed(name), false, name)
})

test('the answer for a site without its data is overtaken by a later one, and still arrives', async () => {
  snapshot = { ...current, isolation: { isAlone: false, sitesWithoutData: new Set(['site-2']) } }
  thread.changed()
  const answers: string[] = []
  const ask = async (name: string) => answers.push(`${await rcodeFor(name)} ${name}`)
  await Promise.all([ask('site-2.inxt'), ask('site-1.inxt').then(() => ask('site-3.inxt'))])
  assert.deepEqual(answers, ['0 site-1.inxt', '0 site-3.inxt', '0 site-2.inxt'])
  snapshot = current
})

test('an old snapshot denies no name', async () => {
  snapshot = { ...current, takenAt: realClock.now() - 60_000 }
  thread.changed()
  assert.deepEqual([await isPassed('none.inxt'), await isPassed('site-1.inxt')], [true, false])
  snapshot = current
})

test('a thread that ends is replaced by one with the present state', async () => {
  const [worker] = (await started) as [Worker]
  await worker.terminate()
  sites.set('meanwhile', site)
  thread.changed(['meanwhile'])
  await eventually('the thread has all names', hasAllNames)
  assert.equal(await rcodeFor('meanwhile.inxt'), rcodes.NOERROR)
})

test('after a large change, names beyond the limit of the thread are passed on and never denied', async () => {
  const added = Array.from({ length: 150_000 }, (_, i) => `many-${i}`)
  for (const label of added) sites.set(label, site)
  sites.delete('site-1')
  thread.changed([...added, 'site-1'])
  assert.equal(await isPassed('site-1.inxt'), true)
  await eventually('the thread is full', async () => !(await isPassed('many-148000.inxt')))
  assert.deepEqual([await isPassed('many-149999.inxt'), await isPassed('site-2.inxt')], [true, false])
  for (const label of added) sites.delete(label)
  thread.changed(added)
  await eventually('the thread has all names', hasAllNames)
  assert.equal(await rcodeFor('many-0.inxt'), rcodes.NXDOMAIN)
})
