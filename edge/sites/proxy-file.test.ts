import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { checkProxySettings } from './check-proxy-settings.ts'
import { parseProxyFile } from './proxy-file.ts'
import { readRules } from './rule-files.ts'

test('comments, trailing commas, units and single values are read', () => {
  const text = `{ // the shop\r\n "origins": {"HTTPS://Origin.example:443/": {"healthInterval": "1m",},},
    "cache": [{"path": "/a", "lifetime": 90, "staleOnError": "7d"}], "access": [{"path": "/", "rate": "5/10s"}]}`
  const { origins, cache, access } = parseProxyFile(text).settings!
  assert.equal(origins['https://origin.example']!.healthInterval, 60)
  assert.deepEqual([cache[0]!.path, cache[0]!.lifetime, cache[0]!.staleOnError], [['/a'], 90, 604_800])
  assert.deepEqual(access[0]!.rate, { count: 5, periodS: 10 })
})

test('every error names its place', () => {
  const origin = (settings: object) => ({ origins: { 'https://o.example': settings } })
  const rule = (fields: object) => ({ access: [{ path: '/', ...fields }] })
  const rows: [file: unknown, error: RegExp][] = [
    [[], /^the file must be an object/],
    [null, /^the file must be an object/],
    [{ acess: [] }, /^acess is unknown; use .*access/],
    [{ origins: [] }, /^origins must be an object with the URL/],
    [{ origins: { 'https://o.example/v1': {} } }, /must be a URL without a path/],
    [origin({ host: 'a b' }), /^origins\["https:\/\/o.example"\].host must be "visitor"/],
    [origin({ ca: 'ca.pem' }), /ca must be certificates in PEM/],
    [origin({ secretHeaders: { Host: 'KEY' } }), /secretHeaders.Host must be the name of a header/],
    [origin({ secretHeaders: { 'X-Key': 'hunter2' } }), /^(?!.*hunter2).*not its value/],
    [origin({ secretHeaders: { 'X-Script-Name': '/shop' } }), /public value belongs in "headers"/],
    [origin({ headers: ['X-A: b'] }), /headers must be an object such as/],
    [origin({ headers: { 'Content-Length': '1' } }), /must be the name of a header/],
    [origin({ headers: { X_Forwarded_For: '192.0.2.1' } }), /the edge manages this field/],
    [origin({ headers: { 'X-Inxt-Shield': 'a' } }), /the edge manages this field/],
    [origin({ headers: { 'X-API-Key': 'hunter2' } }), /^(?!.*hunter2).*use secretHeaders/],
    [origin({ headers: { Authorization: 'Bearer a' } }), /use secretHeaders/],
    [origin({ headers: { 'X-A': 'a\r\nX-B: b' } }), /must be one line/],
    [origin({ headers: { 'X-Real-IP': 'a' } }), /sets X-Real-IP twice/],
    [origin({ headers: { 'X-A': 'a' }, secretHeaders: { 'x-a': 'A' } }), /sets X-A twice/],
    [origin({ balance: 'cookie' }), /balance must be true, false or "address"/],
    [origin({ restartWait: '2m' }), /restartWait must be 60s or less/],
    [origin({ fallbacks: 'unix:/run/app.sock' }), /must be a URL without a path/],
    [{ origins: { 'unix:/run/app.sock': {} } }, /must be a URL without a path/],
    [{ cache: [{ lifetime: 1 }] }, /^cache\[0\].path is missing/],
    [{ cache: [{ path: 'a' }] }, /does not begin with "\/"/],
    [{ cache: [{ path: '/a?b' }] }, /has a query/],
    [{ cache: [{ path: '/', lifetime: '1 week' }] }, /lifetime must be seconds/],
    [{ cache: [{ path: '/', lifetime: -1 }] }, /lifetime must be seconds/],
    [rule({}), /^access\[0\] needs one of/],
    [rule({ allow: ['DE', 'UK'] }), /^access\[0\].allow\[1\] must be an address/],
    [rule({ deny: '10.0.0.0/33' }), /must be an address/],
    [rule({ rate: '0/s' }), /must be a rate/],
    [rule({ rate: '1/s', methods: 'post' }), /must be a method/],
  ]
  for (const [file, error] of rows)
    assert.match(parseProxyFile(JSON.stringify(file)).errors[0]?.what ?? '', error)
  assert.match(parseProxyFile('{\n"cache" []}').errors[0]!.what, /not JSON.*line 2/)
  const twice = '{"access": [{"path": "/", "allow": "DE"}], "cache": [], "access": []}'
  assert.match(parseProxyFile(twice).errors[0]!.what, /"access" appears twice/)
})

function check(file: object, status = '200'): [errors: string, notes: string] {
  const { rules } = readRules({
    _redirects: utf8(`/* http://o.example/:splat ${status}`),
    '_proxy.json': utf8(JSON.stringify(file)),
  })
  const { errors, notes } = checkProxySettings(rules, new Set(['_redirects', '_proxy.json', 'team/a.pdf']))
  return [errors.join(), notes.join()]
}

test('the file is compared with the rest of the site', () => {
  assert.deepEqual(check({ origins: { 'http://o.example': {} } }), ['', ''])
  assert.match(check({ origins: { 'https://o.example': {} } })[0]!, /no rule of _redirects points to https/)
  assert.match(check({ origins: { 'http://o.example': { clientCertificate: 'A' } } })[0]!, /has no TLS/)
  const notes = check({ access: [{ path: '/team/*', passwordSecret: 'USERS' }] })[1]!
  assert.match(notes, /unless these secrets are set: USERS.*team\/a.pdf: anybody can read them/)
})

test('an access rule for a folder needs no star', () => {
  for (const path of ['/admin', '/admin/', '/admin/*', '/admin*', '/a.pdf'])
    assert.deepEqual(check({ access: [{ path, allow: 'DE' }] }), ['', ''], path)
})

test('a cache rule or a file that never applies is named', () => {
  const notesOf = (...paths: string[]) => check({ cache: paths.map(path => ({ path, bypass: true })) })[1]
  assert.match(notesOf('/*', '/cart/*'), /^cache\[1\] does not apply to "\/cart\/\*", because cache\[0\]/)
  assert.match(notesOf('/a', '/b/*', '/b/*.js'), /^cache\[2\].*cache\[1\]/)
  assert.equal(notesOf('/cart/*', '/:page', '/*.js', '/x*', '/*'), '')
  assert.match(check({}, '200!')[1], /in place of files such as team\/a.pdf: remove the "!"/)
})
