import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { Roster } from '../../registry-contract/names/roster.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { convertedAt, VersionVisibility } from './version-visibility.ts'

const foundedAt = 1000
const rules = (rule: object) => ({ '_proxy.json': JSON.stringify({ access: [{ path: '/a/*', ...rule }] }) })
const contents: Record<string, Record<string, string>> = {
  password: rules({ passwordSecret: 'USERS' }),
  addresses: rules({ allow: '192.0.2.0/24' }),
  rate: rules({ rate: '10/min' }),
  application: { '_app.json': '{}' },
  brokenRules: { '_proxy.json': '{' },
  readableCode: { '_functions.json': '{}' },
  brokenOptions: { '_functions.json': '{' },
  encryptedCode: { '_functions.json': '{ "private": { "keyId": "a" } }' },
}

function visibilityOf(live: string, notes: Partial<VersionNote>[] = [], absent = new Set<string>()) {
  return new VersionVisibility({
    sites: () => [
      ['site', live],
      ['staff', 'ruled'],
    ],
    isRestricted: label => label === 'staff',
    notesOf: label => (label === 'site' ? (notes as VersionNote[]) : []),
    zones: () => ['zone'],
    convertedAt: () => foundedAt,
    hasFile: async (root, path) => root === path || contents[root]?.[path] !== undefined,
    files: {
      async read(root, path) {
        if (absent.has(root)) throw new Fault('content/missing', 'no edge has it')
        const text = contents[root]?.[path]
        return new Map(text === undefined ? [] : [[path, utf8(text)]])
      },
    },
  })
}

test('applications and zones need a key', async () => {
  const audiences = ['files', 'zone', 'application', 'password'].map(root =>
    visibilityOf(root).audienceOf(root),
  )
  assert.deepEqual(await Promise.all(audiences), ['anybody', 'keys', 'keys', 'site'])
})

test('the pages of a live version are public unless it keeps visitors out or has readable code', async () => {
  const found = []
  for (const root of ['files', ...Object.keys(contents)])
    if (await visibilityOf(root).hasPublicPages(root)) found.push(root)
  assert.deepEqual(found, ['files', 'rate', 'encryptedCode'])
})

test('the blocks of a version with any rule file need a key, also if the network requires none', async () => {
  const files = '_redirects _headers _proxy.json _functions.json _routes.json _app.json _edges _smoke-test'
  for (const root of files.split(' ')) assert.equal(await visibilityOf(root).audienceOf(root), 'keys', root)
  assert.equal(await visibilityOf('_502.html').audienceOf('_502.html'), 'anybody')
})

test('no earlier version is public, and a preview from before the team only while the live version is', async () => {
  const notes = [
    { at: foundedAt + 1, isPreview: false, versions: [{ root: 'earlier' }, { root: 'neverLive' }] },
    { at: foundedAt - 1, isPreview: true, versions: [{ root: 'oldPreview' }] },
    { at: foundedAt - 1, isPreview: true, versions: [{ root: 'earlier' }] },
    { at: foundedAt + 1, isPreview: true, versions: [{ root: 'newPreview' }] },
  ]
  for (const [live, expected] of [
    ['files', ['oldPreview']],
    ['password', []],
  ] as const) {
    const found = []
    for (const root of ['earlier', 'neverLive', 'oldPreview', 'newPreview', 'upload', 'zone'])
      if (await visibilityOf(live, notes).hasPublicPages(root)) found.push(root)
    assert.deepEqual(found, expected)
  }
})

test('the rules of a site withhold its version, even if an open site names the same root', async () => {
  for (const live of ['files', 'ruled']) assert.equal(await visibilityOf(live).isPublic('ruled'), false)
})

test('a version that cannot be read is not public until it can', async () => {
  const absent = new Set(['files'])
  const visibility = visibilityOf('files', [], absent)
  assert.equal(await visibility.isPublic('files'), false)
  absent.clear()
  assert.equal(await visibility.isPublic('files'), true)
})

test('a network that began as a team has no public previews, whatever the clocks said', () => {
  const change = { kind: 'founded' as const, administrators: [] }
  const foundedIn = (block: number) => new Roster([{ kind: 'changed', change, by: '', block, at: foundedAt }])
  assert.deepEqual([convertedAt(foundedIn(0)), convertedAt(foundedIn(7))], [0, foundedAt])
})
