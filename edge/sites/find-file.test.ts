import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Content } from '../dependencies.ts'
import { parseTarget } from '../semantics/request-target.ts'
import { type Located, locate } from './find-file.ts'
import { readRules } from './rule-files.ts'

const files = [
  'index.html',
  'both.html',
  'both/index.html',
  'page.html',
  'folder/index.html',
  'bare/x',
  'style.css',
  'exact',
  'exact.html',
  '404.html',
  'deep/404.html',
  'app/start.html',
  'old/kept.txt',
  '_redirects',
  'u\u0308ber/e\u0301.html',
  'caf\u00e9.txt',
]

const rules = `
/old/* /new/:splat
/app/* /app/start
/page /never
/forced /both 200!
/rules /_redirects 200
`.replace('/app/start', '/app/start 200')

const rows: [address: string, expected: string][] = [
  ['/', '200 index.html'],
  ['/index.html', '200 index.html'],
  ['/index', '200 index.html'],
  ['/folder/index/', '301 /folder/index'],
  ['/page', '200 page.html'],
  ['/page.html', '200 page.html'],
  ['/page/', '301 /page'],
  ['/page/?q', '301 /page?q'],
  ['/folder', '301 /folder/'],
  ['/folder/', '200 folder/index.html'],
  ['/both', '200 both.html'],
  ['/both/', '200 both/index.html'],
  ['/exact', '200 exact'],
  ['/exact/', '301 /exact'],
  ['/style.css/', '404 404.html'],
  ['/bare', '404 404.html'],
  ['/bare/', '404 404.html'],
  ['/deep/er/still', '404 deep/404.html'],
  ['/a//b', '404 404.html'],
  ['/old/x', '301 /new/x'],
  ['/old/kept.txt', '200 old/kept.txt'],
  ['/app', '200 app/start.html'],
  ['/app/', '200 app/start.html'],
  ['/app/a/b', '200 app/start.html'],
  ['/forced', '200 both.html'],
  ['/%C3%BCber/%C3%A9', '200 u\u0308ber/e\u0301.html'],
  ['/u%CC%88ber/e%CC%81', '200 u\u0308ber/e\u0301.html'],
  ['/cafe%CC%81.txt', '200 caf\u00e9.txt'],
  ['/_redirects', '404 404.html'],
  ['/rules', '404 404.html'],
]

const content: Pick<Content, 'resolve'> = {
  async resolve(_root, path) {
    if (files.includes(path)) return { kind: 'file', cid: path, sizeBytes: 1 }
    const isDirectory = path === '' || files.some(one => one.startsWith(`${path}/`))
    return isDirectory ? { kind: 'directory', cid: path } : { kind: 'missing' }
  },
}

test('forced rule, file, other rule, nearest error page', async () => {
  const read = readRules({ _redirects: new TextEncoder().encode(rules) })
  assert.deepEqual(read.errors, [])
  const { signal } = new AbortController()
  for (const [address, expected] of rows) {
    const target = parseTarget('GET', address)
    assert.equal(
      describe(
        await locate({ rules: read.rules, resolve: path => content.resolve('r', path, signal) }, target),
      ),
      expected,
      address,
    )
  }
})

const styled: [address: string, always: string, never: string, optional: string][] = [
  ['/', '200 index.html', '200 index.html', '200 index.html'],
  ['/index.html', '301 /', '301 /', '301 /'],
  ['/page', '301 /page/', '200 page.html', '200 page.html'],
  ['/page/?q', '200 page.html', '301 /page?q', '200 page.html'],
  ['/page.html', '301 /page/', '301 /page', '301 /page'],
  ['/folder', '301 /folder/', '200 folder/index.html', '200 folder/index.html'],
  ['/folder/', '200 folder/index.html', '301 /folder', '200 folder/index.html'],
  ['/folder/index', '301 /folder/', '301 /folder', '301 /folder/'],
  ['/both', '200 both.html', '200 both.html', '200 both.html'],
  ['/both/', '200 both/index.html', '200 both/index.html', '200 both/index.html'],
  ['/exact.html', '301 /exact/', '200 exact.html', '200 exact.html'],
  ['/app/start.html', '200 app/start.html', '200 app/start.html', '200 app/start.html'],
  ['/style.css', '200 style.css', '200 style.css', '200 style.css'],
  ['/style.css/', '404 404.html', '404 404.html', '404 404.html'],
]

test('a URL style redirects once, and never to another page or into a rule', async () => {
  const { signal } = new AbortController()
  for (const [i, style] of ['always', 'never', 'optional'].entries()) {
    const { rules } = readRules({
      _headers: Buffer.from(`/*\n X-Inxt-Trailing-Slash: ${style}\n X-Inxt-Html-Extension: never`),
      _redirects: Buffer.from('/app/start /app/start.html 301!'),
    })
    assert.equal(rules.headers.find({ segments: ['page'] }), undefined)
    const visit = (address: string) =>
      locate({ rules, resolve: path => content.resolve('r', path, signal) }, parseTarget('GET', address))
    for (const [address, ...expected] of styled) {
      const found = await visit(address)
      assert.equal(describe(found), expected[i], `${style} ${address}`)
      if (found.kind === 'redirect') assert.match(describe(await visit(found.location)), /^200/)
    }
  }
  const [error] = readRules({ _headers: Buffer.from('/*\n X-Inxt-Trailing-Slash: false') }).errors
  assert.equal(error?.what, 'X-Inxt-Trailing-Slash must be one of auto, always, never, optional')
})

function describe(located: Located): string {
  if (located.kind === 'file') return `${located.file.status} ${located.file.segments.join('/')}`
  if (located.kind === 'unfit') return located.why
  if (located.kind === 'origin') return `${located.origin}${located.path}`
  return located.kind === 'redirect' ? `${located.status} ${located.location}` : `${located.status}`
}
