import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { exportsIn, readExportFile } from './export-files.ts'
import { nameInFileName, zoneNameOf } from './export-name.ts'

const soa = 'SOA ns.example.net. host.example.net. 1 1 1 1 1'
const nameOf = (file: string, content: unknown) =>
  zoneNameOf({ file, text: typeof content === 'string' ? content : JSON.stringify(content) })

test('the usual file names tell their zone', () => {
  for (const [file, zone] of [
    ['exports/Example.com.zone', 'example.com'],
    ['db.example.com', 'example.com'],
    ['db.example.zone', 'example.zone'],
    ['example.com', 'example.com'],
    ['example.com..zone', 'example.com'],
    ['example.com (1).txt', 'example.com'],
    ['example.com.zone.signed', 'example.com'],
    ['example.zone.txt', 'example.zone'],
    ['db.com.txt', 'db.com'],
    ['0_26.2.0.192.in-addr.arpa.zone', '0/26.2.0.192.in-addr.arpa'],
    ['db.0%2F26.2.0.192.in-addr.arpa', '0/26.2.0.192.in-addr.arpa'],
    ['0-63.2.0.192.in-addr.arpa.db', '0-63.2.0.192.in-addr.arpa'],
    ['export.txt', undefined],
    ['example.zone', undefined],
    ['db.192.0.2', undefined],
    ['db.local', undefined],
    ['named.empty', undefined],
  ] as const)
    assert.equal(nameInFileName(file), zone, file)
})

test('the content of an export counts before its file name', () => {
  const record = (name: string) => ({ name, type: 'A', content: '192.0.2.1', proxied: false })
  for (const content of [
    `$ORIGIN example.com.\n@ ${soa}\n`,
    `example.com. 60 ${soa}\n`,
    `example.com 60 ${soa}\n`,
    '; a comment\n$TTL 60\n$ORIGIN example.com.\nwww A 192.0.2.1\n',
    [{ name: 'example.com.', type: 'SOA', ttl: 60, rrdatas: [soa.slice(4)] }],
    [record('www.example.com'), record('example.com')],
  ])
    assert.equal(nameOf('other.org.txt', content), 'example.com', JSON.stringify(content))
  assert.equal(nameOf('x', `0/26.2.0.192.in-addr.arpa. 60 ${soa}\n`), '0/26.2.0.192.in-addr.arpa')
})

test('an origin of a part of the zone does not name it, and no name is guessed', () => {
  const text = `@ ${soa}\n$ORIGIN lan.example.com.\nhost A 192.0.2.1\n`
  assert.equal(nameOf('db.example.com', text), 'example.com')
  assert.throws(() => nameOf('export.txt', text), /does not say which zone/)
  assert.throws(() => nameOf('notes.md', 'Zones of the company\n'), /notes\.md:1:/)
  assert.throws(() => nameOf('example.com.zone', ''), /has no DNS records/)
  assert.throws(() => nameOf('example.com.txt', '<!doctype html>'), /is a web page/)
})

test('a folder gives its visible files, and an export names those that it includes', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-exports-'))
  t.after(() => rm(folder, { recursive: true }))
  await assert.rejects(exportsIn(folder), /has no files/)
  await mkdir(join(folder, 'old'))
  const zone = `$TTL 60\n@ ${soa}\n$INCLUDE mail\na.ns.cdn.example. A 192.0.2.1\n`
  for (const [name, text] of Object.entries({ '.DS_Store': '', mail: '@ MX 0 .\n', 'db.example.com': zone }))
    await writeFile(join(folder, name), text)
  const warnings: string[] = []
  const files = await exportsIn(folder, text => warnings.push(text))
  assert.deepEqual([files.map(file => basename(file)), warnings.length], [['db.example.com', 'mail'], 1])
  const read = readExportFile(files[0]!)
  assert.deepEqual([read.domain, read.included], ['example.com', [files[1]]])
  assert.deepEqual(read.zone.sets, [{ name: '@', type: 'MX', entries: [{ ttlS: 60, data: '0 .' }] }])
  assert.match(
    read.zone.warnings.join(),
    /a\.ns\.cdn\.example\. is not in example\.com\.; the record is ignored/,
  )
})
