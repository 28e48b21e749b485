import assert from 'node:assert/strict'
import { test } from 'node:test'
import routing from '@vercel/routing-utils'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { type KeyTable, keysOf } from './config-keys.ts'
import { netlifyKeys, vercelKeys } from './host-keys.ts'
import { publishedNetlifyKeys, publishedVercelKeys } from './testing-host-keys.ts'
import { exceptionsOf, plainRules } from './vercel-patterns.ts'

test('every key that Netlify and Vercel publish has a rule, and another one has none', () => {
  const rulesOf = (table: KeyTable, path: string) => {
    const config = path
      .split('.')
      .reduceRight<unknown>((inner, key) => ({ [key === '*' ? 'any' : key]: inner }), 1)
    return [...keysOf(table, config)].map(([, rule]) => rule !== undefined)
  }
  for (const [table, paths] of [
    [netlifyKeys, publishedNetlifyKeys],
    [vercelKeys, publishedVercelKeys],
  ] as const) {
    for (const path of paths.trim().split(/\s+/)) assert.deepEqual(rulesOf(table, path), [true], path)
    for (const path of ['other', 'build.other', 'functions.*.other', 'redirects.other', 'constructor'])
      assert.deepEqual(rulesOf(table, path), [false], path)
  }
})

const segments = ['docs', 'docsy', 'api', 'end', 'en', 'a.css']
const longer = (paths: string[]): string[] => paths.flatMap(path => segments.map(one => `${path}/${one}`))
const paths = ['/', ...longer(['']), ...longer(longer([''])), ...longer(longer(longer([''])))]

function locationOf(lines: readonly string[], path: string): string | undefined {
  const { redirects, errors, notes } = parseRedirects(lines.join('\n'))
  assert.deepEqual([...errors, ...notes], [])
  const found = redirects.find(
    { segments: path.split('/').filter(Boolean), directory: false, query: '' },
    false,
  )
  return found?.outcome.kind === 'redirect' ? found.outcome.location : undefined
}

test("a converted redirect takes the same paths to the same places as Vercel's own expression", () => {
  const rows = `/docs/:p+ /to/:p+, /docs/:p* /to/:p*, /docs/(.*) /to/$1, /(.*) /to/$1, /docs/:p(.+) /to/:p,
    /docs/:p? /to/:p?, /:p*/end /to/:p*, /docs/:a/:b* /to/:b*/:a, /docs(.*) /to?p=1, /(.*)\\.(css|js) /to/$2/$1,
    /:l(en|de)/:p+ /to/:p+?l=:l, /:name.css /to/:name, /docs/(.*)/end /to/$1, /docs /to,
    /a.:ext /to/:ext, /docs/(.+).css /to/$1, /:p*.css /to/:p*, /docs/:p+.css /to/:p+`
  const plain = (url: string | undefined) => url?.replace(/\/+/g, '/').replace(/\/$/, '')
  for (const row of rows.split(/,\s+/)) {
    const [source = '', destination = ''] = row.split(' ')
    const lines = plainRules(source, false)!.map(({ from, fill }) => `${from} ${fill(destination)} 308`)
    const [route] = routing.getTransformedRoutes({ redirects: [{ source, destination }] }).routes!
    const { src, headers } = route as { src: string; headers: { Location: string } }
    for (const path of paths) {
      const groups = new RegExp(src).exec(path)
      const expected = groups ? headers.Location.replace(/\$(\d)/g, (_, i) => groups[i] ?? '') : undefined
      assert.equal(plain(locationOf(lines, path)), plain(expected?.replace(/\?$/, '')), `${row}: ${path}`)
    }
  }
  for (const source of ['/:id(\\d+)', '/:a*/x/:b*', '/:a-:b', '/a{b}?', '/@:user', '/a(.+)', '/((?!api).*)'])
    assert.equal(plainRules(source, false), undefined, source)
  assert.equal(locationOf([`${plainRules('/caf%C3%A9', false)![0]!.from} /to 308`], '/café'), '/to')
})

test('the exceptions of a rewrite are exact', () => {
  const source = '/((?!api/|docs|a\\.css).*)'
  const lines = exceptionsOf(source)!.map(from => `${from} /to 301`)
  const expression = new RegExp(routing.sourceToRegex(source).src)
  for (const path of paths) assert.equal(locationOf(lines, path) === undefined, expression.test(path), path)
  assert.equal(exceptionsOf('/((?!.*\\..*).*)'), undefined)
})
