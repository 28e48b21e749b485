import assert from 'node:assert/strict'
import { test } from 'node:test'
import { request } from '../../edge/transcripts/testing-sites.ts'
import { isForMainThread } from './route-requests.ts'

const isForMain = isForMainThread({
  suffix: 'inxt',
  ownHosts: ['e1.ns.inxt', '::1'],
  isElsewhere: host => host === 'nas.home.inxt',
})

for (const [host, target, expected] of [
  ['site.inxt', '/inxt/status', false],
  ['site.inxt', '/.well-known/security.txt', false],
  ['site.inxt', '/.well-known/inxt/status', true],
  ['site.inxt', '/%2Ewell-known/inxt/status', true],
  ['site.inxt', 'http://192.0.2.1/inxt/status', true],
  ['192.0.2.1', 'http://site.inxt/', false],
  ['192.0.2.1:8080', '/', true],
  ['[2001:db8::1]', '/', true],
  ['E1.ns.inxt.', '/', true],
  ['inxt', '/', true],
  ['nas.home.inxt', '/', true],
  ['invented.home.inxt', '/', false],
  ['[x', '/', false],
  [undefined, '/', true],
] as const)
  test(`${target} at ${host} is for the ${expected ? 'main' : 'reader'} thread`, () =>
    assert.equal(isForMain(request({ target, fields: host ? [['Host', host]] : [] })), expected))
