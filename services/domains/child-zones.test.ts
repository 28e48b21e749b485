import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Signing } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { deleteForm, dsTexts } from '../../resolver/changes/key-records.ts'
import { edited, logWith } from '../../resolver/changes/testing-changes.ts'
import {
  builtOf,
  linesIn,
  nowS,
  recordsIn,
  signedLog,
  surroundings,
} from '../../resolver/changes/testing-surroundings.ts'
import { validateZone } from '../../resolver/dnssec/validate-zone.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createUnavailableZone } from '../../resolver/zone/zone.ts'
import { childOfParent } from './child-zones.ts'

const apex = parseName('dev.example.com')
const [key, next] = [2, 3].map(fill => `257 3 15 ${Buffer.alloc(32, fill).toString('base64')}`) as [
  string,
  string,
]
const [ds, nextDs] = dsTexts(apex, [key, next]) as [string, string]
const oldDs = `1 13 2 ${'AB'.repeat(32)}`
const wanting = (data: string, fromS = 0) => ({ forParent: { ds: [data], keys: [], signatures: [], fromS } })

/** Returns the data of the child's DS records in the signed parent. */
async function dsIn(parent: ChangeLog, signing: Partial<Signing> | undefined, atS = nowS): Promise<string[]> {
  const log = await edited(await logWith(), draft => {
    draft.extras.signing = signing
      ? { ttlS: 60, keys: [key], otherKeys: [], signatures: [], secrets: [], ...signing }
      : null
  })
  const hosts = [{ name: parseName('a.ns.cdn.example'), addresses: [] }]
  const child = childOfParent(parent, { domain: 'dev.example.com', hosts, ttlS: 3600, log }, atS)
  const { zone } = builtOf(await signedLog(parent), { ...surroundings, children: [child] })
  assert.deepEqual(validateZone(recordsIn(zone), parent.apex, nowS).findings, [])
  const lines = linesIn(zone).filter(line => line.startsWith('dev '))
  assert.deepEqual(
    lines.filter(line => line.includes(' NS ')),
    ['dev 3600 NS a.ns.cdn.example.'],
  )
  return lines.flatMap(line => line.split(' DS ')[1] ?? [])
}

test('the DS records follow the keys that the child wants', async () => {
  const parent = await logWith('dev CNAME a.example.')
  assert.deepEqual(await dsIn(parent, undefined), [])
  assert.deepEqual(await dsIn(parent, {}), [ds])
  assert.deepEqual(await dsIn(parent, { keys: [key, next], ...wanting(nextDs) }), [nextDs])
  assert.deepEqual(await dsIn(parent, wanting(deleteForm.ds)), [])
  assert.deepEqual(await dsIn(parent, wanting('no record')), [])
})

test('a child that was unsigned gets its DS record when caches have expired', async () => {
  const parent = await logWith()
  assert.deepEqual(await dsIn(parent, wanting(ds, nowS + 300)), [])
  assert.deepEqual(await dsIn(parent, wanting(ds, nowS + 300), nowS + 300), [ds])
})

test('no DS record makes the child invalid at the edges or at its old provider', async () => {
  const parent = await logWith('dev NS ns.old.example.', `dev DS ${oldDs}`)
  assert.deepEqual(await dsIn(parent, undefined), [])
  assert.deepEqual(await dsIn(parent, {}), [])
  assert.deepEqual((await dsIn(parent, { otherKeys: [next] })).sort(), [ds, oldDs].sort())
  const moved = await edited(parent, draft => draft.remove('dev', 'NS', 'ns.old.example.'))
  assert.deepEqual(await dsIn(moved, {}, nowS + 59), [])
  assert.ok((await dsIn(moved, {}, nowS + 60)).includes(ds))
})

test('the suffix gets its name servers with glue', async () => {
  const parent = await logWith()
  const hosts = [{ name: parseName('e-1.ns.cdn.example.com'), addresses: ['192.0.2.53'] }]
  const child = childOfParent(parent, { domain: 'cdn.example.com', hosts, ttlS: 60 }, nowS)
  const lines = linesIn(builtOf(parent, { ...surroundings, children: [child] }).zone)
  assert.deepEqual(
    lines.filter(line => line.includes('cdn')),
    ['cdn 60 NS e-1.ns.cdn.example.com.', 'e-1.ns.cdn 60 A 192.0.2.53'],
  )
})

test('the parent keeps its own DS record while the zone file of the child is not loaded', async () => {
  const parent = await logWith(`dev DS ${ds}`)
  const hosts = [{ name: parseName('a.ns.cdn.example'), addresses: [] }]
  const zone = createUnavailableZone(apex)
  const child = childOfParent(parent, { domain: 'dev.example.com', hosts, ttlS: 60, zone }, nowS)
  assert.ok(linesIn(builtOf(parent, { ...surroundings, children: [child] }).zone).includes(`dev 60 DS ${ds}`))
})
