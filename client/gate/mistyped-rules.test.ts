import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Files, importFiles } from '../site-checks/testing-site.ts'
import { findMistypedRules } from './mistyped-rules.ts'

const page = { 'index.html': 'hello' }

function filesOf(files: Files) {
  const read = async (path: string) => (path in files ? Buffer.from(files[path]!) : undefined)
  const resolve = async (path: string) =>
    path in files ? ({ kind: 'file', cid: path, sizeBytes: 1 } as const) : ({ kind: 'missing' } as const)
  return { read, resolve }
}

/** Returns the place of each mistake, and whether the gate would stop for it. */
async function judge(next: Files, live: Files): Promise<string> {
  const { flaws = [] } = (await importFiles({ ...page, ...next })).imported
  const verdicts = flaws.map(async ({ what, isWarning, isIn }) => {
    return `${what.split(' ', 1)[0]} ${isWarning || (await isIn(filesOf(live), '')) ? 'warns' : 'stops'}`
  })
  return (await Promise.all(verdicts)).join()
}

test('a mistaken line stops a version only if it is not live', async () => {
  const staff = '{"path": "/staff/* ", "deny": "DE"}'
  for (const [file, live, next, line] of [
    ['_headers', '/*\n  X-Robots-Tag: none # why', '/a\n  X-B: 2\n/*\r\n\tX-Robots-Tag: none # why', 4],
    ['_redirects', '/old, /new, 301!', '/a /\n/old, /new, 301!', 2],
    ['_proxy.json', `{"access": [${staff}]}`, `{"access": [{"path": "/a", "deny": "AT"},\n${staff}]}`, 2],
    ['_routes.json', '{"include": ["/a "]}', '{"include": ["/b", "/a "]}', 1],
    ['_edges', 'allow UK', 'prefer DE # not UK\nallow UK', 2],
  ] as const) {
    assert.equal(await judge({ [file]: next }, { [file]: live }), `${file}:${line}: warns`)
    assert.equal(await judge({ [file]: next }, { [file]: '' }), `${file}:${line}: stops`)
  }
})

test('an unknown country only gets a warning while the site has edges', async () => {
  assert.equal(await judge({ _edges: 'prefer UK\nallow DE EU' }, page), '_edges:1: warns,_edges:2: warns')
})

test('a live mistake excuses no other one', async () => {
  const live = { _headers: '/*\n  X-Robots-Tag: none # why\n// privacy' }
  const next = { _headers: `${live._headers}\n  X-Frame-Options: DENY` }
  assert.equal(await judge(next, live), '_headers:2: warns,_headers:3: stops')
})

test('a repeated key of _functions.json stops only the first version with functions', async () => {
  const [flaw] = await findMistypedRules(filesOf({ '_functions.json': '{"a": 1, "a": 2}' }).read)
  assert.equal(await flaw!.isIn(filesOf({ '_functions.json': '{"a": 2}' }), ''), true)
  assert.equal(await flaw!.isIn(filesOf(page), ''), false)
})

test('a price that does not exist is named', async () => {
  const [flaw, other] = await findMistypedRules(filesOf({ _edges: 'price-max gigabyte=1 gb=0.02' }).read)
  assert.match(flaw!.what, /^_edges:1: there is no price gigabyte/)
  assert.equal(other, undefined)
})

test('a mistyped pattern stops only a version that would disclose its files', async () => {
  const draft = { 'drafts/a.txt': 'private' }
  for (const pattern of [
    'drafts # why',
    './drafts/',
    'drafts\\a.txt',
    '*.{md,txt}',
    '"drafts"',
    '*.md, *.txt',
  ]) {
    const ignoring = { '.inxtignore': `# Private\r\n${pattern}\r\n` }
    assert.equal(await judge({ ...ignoring, ...draft }, page), '.inxtignore:2: stops', pattern)
    assert.equal(await judge({ ...ignoring, ...draft }, draft), '.inxtignore:2: warns', pattern)
    assert.equal(await judge(ignoring, page), '.inxtignore:2: warns', pattern)
  }
})

test("the rules of another host's file are kept, and the gate judges their mistakes", async () => {
  const headers = [{ source: '/a', headers: [{ key: 'X-Frame-Options', value: 'DENY;' }] }]
  const files = { 'vercel.json': `{"headers": [],\n"headers": ${JSON.stringify(headers)}}` }
  const { notes, rules } = await importFiles({ ...page, ...files })
  assert.ok(rules.headers.find({ segments: ['a'] }))
  assert.match(notes.join('\n'), /^vercel\.json:2: "headers" appears twice/m)
  assert.match(notes.join('\n'), /^vercel\.json.*single word/m)
  assert.match(await judge(files, page), /^_headers:\d+: stops$/)
})

test('a live file excuses no new one that the same pattern fails to leave out', async () => {
  const live = { 'notes.txt': 'public' }
  const next = { ...live, '.inxtignore': '*.txt, *.csv', 'customers.csv': 'private' }
  assert.equal(await judge(next, live), '.inxtignore:1: stops')
})
