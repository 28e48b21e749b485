import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../base/io/file.ts'
import { scanFolder, textOf } from '../../content/io/scan-folder.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { protectedPathsOfRules } from '../../edge/sites/protected-paths.ts'
import { parseProxyFile } from '../../edge/sites/proxy-file.ts'
import { type SealingOptions, sealPrivateFiles } from './seal-private-files.ts'

test('a sender cannot test a guess against the code of the machine or of another sender', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-seal-'))
  process.env['XDG_CACHE_HOME'] = join(folder.path, '.cache')
  await writeFile(join(folder.path, '_functions.json'), '{}')
  await writeFile(join(folder.path, '_worker.js'), 'export default { password: "guess" }')
  const scan = await scanFolder(folder.path)
  const pathsOf = async (sender?: string): Promise<string> =>
    [...(await sealPrivateFiles(scan, sender)).scan.files.keys()].join()
  const all = [await pathsOf(), await pathsOf('one'), await pathsOf('two')]
  assert.equal(new Set(all).size, 3)
  assert.equal(await pathsOf('one'), all[1])
})

test('the example of a guarded file is the start page, which alone may be requested unasked', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-seal-'))
  process.env['XDG_CACHE_HOME'] = join(folder.path, '.cache')
  await mkdir(join(folder.path, 'functions'))
  const files = {
    '_functions.json': '{}',
    'functions/_middleware.js': 'export const onRequest = ({ next }) => next()',
    'about.html': 'about',
    'index.html': 'start',
  }
  for (const [path, text] of Object.entries(files)) await writeFile(join(folder.path, path), text)
  const { sealed } = await sealPrivateFiles(await scanFolder(folder.path), undefined)
  assert.deepEqual([sealed?.guardedFiles, sealed?.guardedPath], [2, '/'])
})

async function sealedPathsOf(files: Record<string, string>, options: SealingOptions): Promise<string[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-seal-'))
  process.env['XDG_CACHE_HOME'] = join(folder.path, '.cache')
  for (const [path, text] of Object.entries(files)) await writeWhole(join(folder.path, path), text)
  const { scan, sealed } = await sealPrivateFiles(await scanFolder(folder.path), undefined, options)
  // Edges of the previous release close a site whose `_proxy.json` is invalid.
  if (sealed?.storedPaths.has('_proxy.json'))
    assert.equal(parseProxyFile((await textOf(scan, '_proxy.json'))!).settings, undefined)
  return [...(sealed?.storedPaths.keys() ?? [])].sort()
}

const open = { protectedPaths: [] }
const pages = { 'index.html': 'start', 'staff.html': 'list', 'staff/a.csv': 'a', 'staffing.html': 'jobs' }
const withAccess = (rule: object) => ({ ...pages, '_proxy.json': JSON.stringify({ access: [rule] }) })

test('a public site needs no key, also with redirects, headers and rules that hide nothing', async () => {
  for (const files of [
    { ...pages, _redirects: '/a https://example.com/?b 301\n/* /index.html 200', _headers: '/*\n  X-A: b' },
    { ...pages, _redirects: '/api/* app:api\n/home/* tunnel:home' },
    withAccess({ path: '/*', deny: ['192.0.2.0/24', 'DE'], rate: '10/min' }),
    withAccess({ path: '/*', methods: ['POST'], passwordSecret: 'USERS' }),
    withAccess({ path: '/elsewhere/*', passwordSecret: 'USERS' }),
    { ...withAccess({ path: '/*', passwordSecret: 'USERS' }), '_app.json': '{}', 'images/layer': 'layer' },
  ])
    assert.deepEqual(await sealedPathsOf(files, open), [], JSON.stringify(files))
})

test('the hash of an imported origin stays encrypted after a move to a tunnel', async () => {
  const _redirects = '# inxt domain import 0123abcd\n/* tunnel:home 200!'
  assert.deepEqual(await sealedPathsOf({ _redirects }, open), ['_proxy.json', '_redirects'])
})

test('an open network gets origins and protected files only encrypted', async () => {
  const proxied = { ...pages, _redirects: '/api/* https://api.example.com/:splat?appid=KEY 200' }
  assert.deepEqual(await sealedPathsOf(proxied, open), ['_proxy.json', '_redirects'])
  assert.deepEqual(await sealedPathsOf(proxied, {}), [])
  const staff = ['_proxy.json', 'staff.html', 'staff/a.csv']
  assert.deepEqual(await sealedPathsOf(pages, { protectedPaths: [{ paths: ['/STAFF'] }] }), staff)
  for (const rule of [{ passwordSecret: 'USERS' }, { allow: ['192.0.2.0/24'] }, { allow: ['DE'] }])
    assert.deepEqual(await sealedPathsOf(withAccess({ path: '/staff', ...rule }), open), staff)
  const withCode = { ...pages, '_functions.json': '{}', 'functions/api.js': 'export const onRequest = 1' }
  const protectedPaths = [{ paths: ['/*'], except: ['/staffing', '/'] }]
  assert.deepEqual(await sealedPathsOf(withCode, { protectedPaths, isCodePrivate: false }), staff)
})

test('only a rule that keeps out the public protects files', () => {
  const hides = (rule: SiteRule): boolean => protectedPathsOfRules([rule]).length > 0
  const hiding: SiteRule[] = [
    { action: 'password', secret: 'USERS', when: { hosts: ['example.com'] } },
    { action: 'auth', url: 'app:sso', unless: { addresses: ['192.0.2.7'] } },
    { action: 'block', when: { paths: ['/admin'] } },
    { action: 'block', unless: { addresses: ['192.0.2.0/24'] } },
  ]
  const others: SiteRule[] = [
    { action: 'limit', count: 1, periodS: 60 },
    { action: 'maintenance' },
    { action: 'block', when: { addresses: ['192.0.2.7'] } },
    { action: 'block', when: { paths: ['/*'], agents: ['GPTBot'] } },
    { action: 'block', when: { countries: ['AQ'] } },
    { action: 'block', when: { hosts: ['old.example.com'] } },
    { action: 'password', secret: 'USERS', unless: { methods: ['GET'] } },
  ]
  assert.deepEqual([...hiding, ...others].filter(hides), hiding)
})
