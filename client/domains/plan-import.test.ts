import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { rootCertificates } from 'node:tls'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { removeImpliedRecord } from '../../resolver/changes/implied-records.ts'
import { entryLine } from '../../resolver/changes/record-sets.ts'
import { edited, logWith } from '../../resolver/changes/testing-changes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { challengeAlias } from '../../resolver/zone/acme-challenges.ts'
import { proxySiteFiles } from '../proxy/proxy-site.ts'
import { addedRecords } from './added-records.ts'
import { zoneFileOf } from './export-zone.ts'
import { type ImportChoices, planImport } from './plan-import.ts'
import { placeOriginSite, requireShowable, type SiteOwners } from './publish-origin-sites.ts'
import { readExport } from './read-export.ts'
import { reviewZone } from './review-zone.ts'

const published = '0xe301017012200000000000000000000000000000000000000000000000000000000000000000'
const read = (text: string) =>
  readExport(
    { file: 'export', text: text.replaceAll('!', ' ; cf_tags=cf-proxied:true') },
    parseName('example.com'),
  )

/** The domain belongs to `0xteam`, and `0xme` imports. `names` has the owner of each registered label. */
const ownersOf = (
  names: Record<string, string>,
  files = proxySiteFiles({ origin: 'https://198.51.100.1' }),
): SiteOwners => ({
  readRules: async () => ({
    textOf: name => files.get(name),
    settings: {
      origins: parseRedirects(files.get('_redirects')!).redirects.origins,
      rules: files.get('_proxy.json')!,
      isEditable: true,
    },
  }),
  read: async label => ({
    isFree: !(label in names),
    record: { owner: names[label] ?? '', contenthash: published },
  }),
  mayShow: async label => names[label] === '0xteam',
  importer: async () => '0xme',
})

/** A line that ends in "!" is proxied. */
async function plan(text: string, names: Record<string, string> = {}, more: Partial<ImportChoices> = {}) {
  const result = await planImport(read(text), {
    domain: 'example.com',
    token: 'token',
    label: 'home',
    sites: [],
    proxied: 'origin',
    ca: undefined,
    isEdge: () => false,
    place: site => placeOriginSite(site, ownersOf(names), new Map()),
    ...more,
  })
  const sets = (await edited(await logWith(), result.edit)).recordSets().filter(({ type }) => type !== 'SOA')
  return { ...result, lines: sets.flatMap(set => set.entries.map(entry => entryLine(set, entry))).sort() }
}

test('a repeated import keeps the sites that exist, and says which are new', async () => {
  const text = 'a A 198.51.100.1!\nb A 198.51.100.2!\nc CNAME a!'
  const first = await plan(text)
  const [one, two] = first.origins.map(({ label }) => label)
  assert.deepEqual(first.lines, [`a 300 SITE ${one}`, `b 300 SITE ${two}`, `c 300 SITE ${one}`])
  assert.match(first.warnings[0]!, /redirects.*Access logins/)
  const again = await plan(text, { [one!]: '0xteam' })
  assert.deepEqual(again.lines, first.lines)
  assert.match(again.changed.join('\n'), /^a, c: the site .* is kept\nthe new site .* forwards b to/m)
})

/** Imports into a zone whose host `b` shows the site `label`, which has these files. */
function planAgain(text: string, label: string, files: ReadonlyMap<string, string>, ca?: string) {
  const owners = ownersOf({ [label]: '0xteam' }, files)
  return plan(text, {}, { ca, place: site => placeOriginSite(site, owners, new Map([['b', label]])) })
}

test('hosts keep their site if another host joins them, or if its owner has moved the origin', async () => {
  const { label, files } = (await plan('b A 198.51.100.1!')).origins[0]!
  const joined = await planAgain('a A 198.51.100.1!\nb A 198.51.100.1!', label, files)
  assert.deepEqual(joined.lines, [`a 300 SITE ${label}`, `b 300 SITE ${label}`])
  const moved = new Map([...files].map(([name, text]) => [name, text.replace('100.1', '100.9')]))
  const stale = await planAgain('b A 198.51.100.1!', label, moved)
  const current = await planAgain('b A 198.51.100.9!', label, moved)
  for (const { origins } of [stale, current])
    assert.deepEqual([origins[0]!.label, origins[0]!.isPublished], [label, true])
  assert.match(stale.changed.join(), /replaced https:..198.51.100.1 with https:..198.51.100.9/)
})

test('another address, a further address or another CA gets a new site', async () => {
  const text = 'b A 198.51.100.1!'
  const { label, files } = (await plan(text)).origins[0]!
  for (const { origins } of [
    await planAgain('b A 198.51.100.2!', label, files),
    await planAgain(`${text}\nb A 198.51.100.2!`, label, files),
    await planAgain(text, label, files, rootCertificates[0]),
  ])
    assert.deepEqual([origins[0]!.label, origins[0]!.isPublished], [`${label}-2`, false])
})

test('a site that 0.9.0 named after its origin is kept until the export has another one', async () => {
  const hash = createHash('sha256').update('token https://198.51.100.1 ').digest('hex')
  const label = `example-com-${hash.slice(0, 8)}`
  const moved = proxySiteFiles({ origin: 'https://198.51.100.9' })
  assert.deepEqual((await planAgain('b A 198.51.100.1!', label, moved)).lines, [`b 300 SITE ${label}`])
  assert.equal((await planAgain('b A 198.51.100.2!', label, moved)).origins[0]!.isPublished, false)
})

test('an exact import keeps the SOA record, and implies no site then or after a later import', async () => {
  const soa = 'ns.example.net. host.example.net. 7 1 2 3 900'
  const exact = await plan(`@ 60 SOA ${soa}\n@ 60 MX 0 .`, {}, { isExact: true })
  const log = await edited(await logWith(), exact.edit)
  assert.deepEqual(log.entriesOf('@', 'SOA'), [{ ttlS: 60, data: soa }])
  assert.deepEqual(addedRecords('example.com', log, 'home'), [])
  const { edit } = await plan('@ TXT x')
  assert.deepEqual(addedRecords('example.com', await edited(log, edit), 'home'), [])
  assert.equal(addedRecords('example.com', await edited(await logWith(), edit), 'home').length, 2)
})

test('an export carries the removal of an implied record into an empty zone', async () => {
  const log = await edited(await logWith('@ TXT x'), draft => removeImpliedRecord(draft, 'www'))
  const sets = log.recordSets().filter(({ type }) => type === 'TXT')
  const { edit } = await plan(zoneFileOf(log, sets, []))
  const restored = await edited(await logWith(), edit)
  assert.equal(addedRecords('example.com', restored, 'home').length, 1)
  assert.deepEqual(addedRecords('example.com', restored, 'home'), addedRecords('example.com', log, 'home'))
})

test('another owner who has the label of a site neither gets its hosts nor stops the import', async () => {
  const text = 'a A 198.51.100.1!'
  const { label } = (await plan(text)).origins[0]!
  assert.deepEqual((await plan(text, { [label]: '0xother' })).lines, [`a 300 SITE ${label}-2`])
  assert.notEqual((await plan(text, {}, { token: 'other' })).origins[0]!.label, label)
})

test('sites that a member has registered are not paid for again, and must go to the team', async () => {
  const text = 'a A 198.51.100.1!'
  const { label } = (await plan(text)).origins[0]!
  const { origins } = await plan(text, { [label]: '0xme' })
  assert.deepEqual([origins[0]!.label, origins[0]!.isPublished], [label, true])
  await assert.rejects(requireShowable(origins, '0xteam', ownersOf({ [label]: '0xme' })), {
    message: new RegExp(`these sites do not: ${label}$`),
  })
  await requireShowable(origins, '0xteam', ownersOf({ [label]: '0xteam' }))
})

test('the alias for an early certificate is left out, and those of other services stay', async () => {
  const own = `_acme-challenge CNAME ${challengeAlias('example.com', 'cdn.example.org')}.`
  const { lines, changed } = await plan(`${own}\n_acme-challenge.a 60 CNAME a.acme.example.net.`)
  assert.deepEqual(lines, ['_acme-challenge.a 60 CNAME a.acme.example.net.'])
  assert.match(changed.join(), /_acme-challenge CNAME is left out/)
})

test('the review names backups without a check, services at a site, and too many certificates', async () => {
  const warnings = async (text: string) => (await reviewZone('example.com', read(text).sets)).warnings.join()
  const backup = 'a A 198.51.100.2 ; inxt backup\na A 198.51.100.1'
  assert.match(await warnings(backup), /^a A has no health check/)
  assert.equal(await warnings(`${backup} ; inxt check=tcp:80`), '')
  const service = (port: number) => `_game._tcp SRV 0 0 ${port} a\na CNAME b\n; inxt: b 60 SITE home`
  assert.match(await warnings(service(25565)), /names a\.example\.com, which shows a site.*25565/)
  assert.equal(await warnings(service(443)), '')
  const hosts = Array.from({ length: 60 }, (_, i) => `; inxt: h${i} 60 SITE home\n`).join('')
  assert.match(await warnings(`${hosts}@ A 198.51.100.1`), /need 61 certificates/)
  assert.equal(await warnings(`${hosts}@ A 198.51.100.1\n; inxt: * 60 SITE home`), '')
})

test('www gets no note if it is an alias of a host that shows the site', async () => {
  const notes = async (www: string) =>
    (await plan(`@ A 198.51.100.1\nwww ${www}`, {}, { sites: ['@'] })).changed.join()
  assert.doesNotMatch(await notes('CNAME @'), /www/)
  assert.match(await notes('A 198.51.100.1'), /records of www still point elsewhere/)
})
