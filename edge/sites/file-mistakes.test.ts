import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { utf8 } from '../../base/bytes.ts'
import { RulePaths } from '../rules/rule-paths.ts'
import { findingText, mistakesIn, seriousMistakes } from './file-mistakes.ts'
import { parseHeaders } from './headers.ts'
import { parseProxyFile } from './proxy-file.ts'
import { parseRedirects } from './redirects.ts'
import { readRules } from './rule-files.ts'

const access = (rule: object): string =>
  `{"access": [\n${JSON.stringify({ passwordSecret: 'STAFF', ...rule })}\n]}`

const refused = [
  ['_headers', '/*\n  X-A: 1\n  // privacy\n  X-Robots-Tag: noindex', /:3: .*comment/],
  ['_headers', '/*\n  X-A: 1\n/* privacy */\n  Referrer-Policy: no-referrer', /:3: .*comment/],
  ['_headers', '/*:\n  X-A: 1\n  X-Frame-Options: DENY', /:1: .*punctuation/],
  ['_headers', '/a/*, /b/*\n  Cache-Control: no-store', /:1: /],
  ['_headers', '/*.{js,css}\n  ! Access-Control-Allow-Origin', /:1: .*wildcard/],
  ['_headers', '/* X-Frame-Options: DENY', /:1: .*space/],
  ['_headers', '/*\n  X-Frame-Options: DENY # why', /:2: the comment would be sent/],
  ['_headers', '/*\n  X-Frame-Options: DENY #why', /:2: the comment would be sent/],
  ['_headers', '/*\n  Content-Type: text/plain #why', /:2: the comment would be sent/],
  ['_headers', '/*\n  X-Frame-Options: DENY\t// why', /:2: the comment would be sent/],
  ['_headers', '/*\n  X-Frame-Options: "DENY"', /:2: .*begin with "/],
  ['_headers', '/*\n  X-Frame-Options: DENY;', /:2: .*single word/],
  ['_headers', '/*\n  Content-Security-Policy: default-src ‘self’', /:2: .*typographic/],
  ['_redirects', '/drafts/*, /login, 302!', /:1: only spaces/],
  [
    '_headers',
    '/app/*\n  Basic-Auth: ada:secret',
    /:2: edges ignore Basic-Auth, so these pages would be public/,
  ],
  ['_redirects', '/admin/* 200! Role=admin', /:1: edges ignore Role/],
  ['_redirects', '/admin/* /admin/:splat 200! Role=admin', /:1: edges ignore Role/],
  ['_redirects', '/admin; /404.html 404', /:1: only spaces/],
  ...[
    '/staff/* ',
    '/staff/*\u00a0',
    '/staff/\u200b*',
    '/a /b/*',
    '/a,/b',
    '/staff/*”',
    '/staff\\*',
    '//staff/*',
  ]
    .concat('/staff/:path*', '/staff/(.*)', '/{a,b}/*', '/staff$')
    .map(path => ['_proxy.json', access({ path }), /:2: access\[0\]: the path/] as const),
  ['_proxy.json', access({ path: '/staff/*', except: '/*' }), /:2: .*never apply/],
  ['_proxy.json', access({ path: '/*', methods: 'ALL' }), /:2: .*does not exist/],
  ['_proxy.json', '{"cache": [\n{"path": "/me/* ", "bypass": true}]}', /:2: .*ends with a space/],
  ['_proxy.json', '{"cache": [\n{"path": "/me/* ", "keyCookies": ["id"]}]}', /:2: .*ends with a space/],
  ['_routes.json', '{"include":\n["/admin/* "]}', /:2: .*ends with a space/],
  ['_functions.json', '{"secrets": ["A"],\n"secrets": ["B"]}', /:2: "secrets" appears twice/],
] as const

test('a valid line that loses protection or data is serious, and edges still read its file', () => {
  for (const [file, text, cause] of refused) {
    assert.match(
      seriousMistakes(file, text)
        .map(one => findingText(file, one))
        .join('\n'),
      cause,
      text,
    )
    assert.deepEqual(readRules({ [file]: utf8(text) }).errors, [], text)
  }
})

test('a line that loses neither only gets a note', () => {
  for (const [file, text, line] of [
    ['_headers', '// pages\n/*\n  X-A: 1', 1],
    ['_headers', '/a\n/b\n  X-A: 1', 1],
    ['_redirects', '/a /b\n/a /c', 2],
    ['_proxy.json', access({ path: '/*', methods: 'PSOT' }), 0],
    ['_redirects', '/blog/:path* /news', 1],
    ['_redirects', '/bugs https://code.example/issues?q=label:"bug"', 1],
    ...[...',;:\u200b', '//'].map(end => ['_redirects', `/a https://b.example/c${end} 301!`, 1] as const),
    ['_redirects', '/old, /new, 301', 1],
    ['_redirects', '// /old', 1],
    ['_headers', '/*\n  Foo: bar # why\n  X-Frame-Options: DENY', 2],
    ['_headers', '/*.{js,css}\n  Cache-Control: max-age=60\n/*\n  X-Frame-Options: DENY', 1],
    ['_headers', '/*\n  Access-Control-Allow-Origin: "*"', 2],
    ['_headers', '/*\n  X-Frame-Options: DENY\n// more\n  X-B: 2', 3],
    ['_proxy.json', access({ path: '/staff/*', except: '/staff/open ' }), 2],
    ['_proxy.json', '{"cache": [\n{"path": "/a/* ", "lifetime": 60}]}', 2],
  ] as const)
    assert.deepEqual(
      mistakesIn(file, text).map(one => [one.line, one.isMinor]),
      [[line, true]],
      text,
    )
})

test('unusual but sound lines pass', () => {
  for (const [file, text] of [
    ['_headers', '/my files/*\n  Clear-Site-Data: "*"\n  X-Color: #fff\n  Link: </a#b>; title="a # b"'],
    ['_headers', "https://example.com/*\n  Content-Security-Policy: script-src 'self' //cdn.example.com;"],
    [
      '_redirects',
      '/page, /page\n/a,b /c,d 302 # why\n/wiki/Special:Search /find\nhttps://example.com/* /:splat',
    ],
    ['_headers', '/*\n  Foo: issue #1\n  X-Colors: red #fff'],
    ['_redirects', '/a id=1 /b\n/a id=2 /c\n/a /d\n/a /e 301!'],
    ['_proxy.json', access({ path: ['/l’été/*', '/.*', '/a%20', '/[id]/*'], except: '/l’été/open/*' })],
  ] as const)
    assert.deepEqual(mistakesIn(file, text), [], text)
})

const slip = fc.constantFrom(...Array(20).fill(''), ...' \t\u00a0\u200b,;:"“”\\', ' # why', ' // why', '// ')
const slips = fc.tuple(slip, slip, slip, slip)
const holds = (check: (slips: [string, string, string, string]) => void) =>
  fc.assert(fc.property(slips, check), { seed: 1, numRuns: 2000 })
const isSilent = (
  file: string,
  text: string,
  { errors, notes }: { errors: readonly unknown[]; notes: readonly unknown[] },
) => errors.length + notes.length + mistakesIn(file, text).length === 0

test('after any slip, a block of _headers works or is named', async () => {
  await holds(([a, b, c, d]) => {
    const text = `${a}/staff/*${b}\n  ${c}X-Frame-Options: DENY${d}`
    const parsed = parseHeaders(text)
    if (isSilent('_headers', text, parsed) && !/^\s*#/.test(text))
      assert.deepEqual(parsed.headers.find({ segments: ['staff', 'a'] })?.set, [['X-Frame-Options', 'DENY']])
  })
})

test('after any slip, a rule of _redirects works or is named', async () => {
  await holds(([a, b, c, d]) => {
    const text = `${a}/old${b} /new${c} 302${d}`
    const parsed = parseRedirects(text)
    if (!isSilent('_redirects', text, parsed) || text.includes('# why')) return
    const found = parsed.redirects.find({ segments: ['old'], directory: false, query: '' }, false)
    assert.deepEqual(found?.outcome, { kind: 'redirect', status: 302, location: '/new' })
  })
})

test('after any slip, an access rule protects its folder or is named', async () => {
  await holds(([a, b]) => {
    const path = `${a}/staff/*${b}`
    if (isSilent('_proxy.json', access({ path }), parseProxyFile(access({ path }))))
      assert.ok(new RulePaths([path]).coversAny([['staff', 'a']]))
  })
})
