import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { HostRules, type HostRulesOptions } from './host-rules.ts'

const suffix = 'cdn.example.org'
const [admitted, stranger] = [{ address: '192.0.2.1' }, { address: '192.0.2.2' }]

function rulesWith(changes: Partial<HostRulesOptions>): HostRules {
  const apex = parseName(`bank.${suffix}`)
  const text = `@ 60 SOA ns hostmaster 1 3600 600 86400 60\n@ 60 NS ns.example.\n@ 60 A ${admitted.address}\n`
  const zones = [createZone(readZone(text, apex).records, apex)]
  return new HostRules({
    suffix,
    isPrivate: false,
    usesWildcards: true,
    hasContent: label => label === 'bank' || label === 'blog',
    domains: {
      labelOf: () => undefined,
      announces: () => false,
      showsSite: () => false,
      hostsBelow: () => [],
    },
    subdomains: { isPreviewHost: () => false },
    zones: () => zones,
    ...changes,
  })
}

const rows: [what: string, changes: Partial<HostRulesOptions>, host: string, admits: boolean[]][] = [
  ['an open network has no wildcard for sites', {}, `*.${suffix}`, [false, false]],
  ['a private network has one', { isPrivate: true }, `*.${suffix}`, [true, true]],
  ['every edge may have the wildcard of previews', {}, `*.ipfs.${suffix}`, [true, true]],
  ['there is none without CID hosts', { subdomains: undefined }, `*.ipfs.${suffix}`, [false, false]],
  ['wildcards can be turned off', { isPrivate: true, usesWildcards: false }, `*.${suffix}`, [false, false]],
  ['there is no wildcard below a site', { isPrivate: true }, `*.blog.${suffix}`, [false, false]],
  ['a site restricts its edges', {}, `bank.${suffix}`, [true, false]],
  ['a site admits all edges', {}, `blog.${suffix}`, [true, true]],
  [
    'a site trusts neither edge',
    { trustedKeysOf: () => new Set(['other']) },
    `blog.${suffix}`,
    [false, false],
  ],
  ['the start page has a certificate', {}, suffix, [true, true]],
  ['a suffix of one label has none', { suffix: 'inxt', isPrivate: true }, '*.inxt', [false, false]],
]
for (const [what, changes, host, admits] of rows) {
  test(what, () => {
    const rules = rulesWith(changes)
    assert.deepEqual([rules.admits(host, admitted), rules.admits(host, stranger)], admits)
  })
}

test('a domain gets 25 certificates ahead, and a wildcard stands for the hosts beside it', () => {
  const hosts = Array.from({ length: 100 }, (_, i) => `h${i}.example.com`)
  const certificatesFor = (named: string[]): string[] => {
    const announces = (host: string): boolean => named.includes(host)
    const domains = { labelOf: () => 'blog', announces, showsSite: announces, hostsBelow: () => [] }
    return rulesWith({ domains }).certificatesFor(['unnamed.example.org', ...named])
  }
  assert.deepEqual(certificatesFor(hosts), hosts.slice(0, 25))
  assert.deepEqual(certificatesFor(['example.com', ...hosts, '*.example.com']), [
    'example.com',
    '*.example.com',
  ])
})

test('domains below one registered domain share its 25 certificates, and their `www` comes last', () => {
  const announces = (host: string): boolean => !host.startsWith('*.')
  const domains = { labelOf: () => 'blog', announces, showsSite: announces, hostsBelow: () => [] }
  const namesBelow = (parent: string) => Array.from({ length: 40 }, (_, i) => `shop${i}.${parent}`)
  const certificatesBelow = (parent: string): string[] =>
    rulesWith({ domains }).certificatesFor(namesBelow(parent).flatMap(name => [name, `www.${name}`]))
  for (const parent of ['agency.com', 'agency.de', 'agency.co.uk'])
    assert.deepEqual(certificatesBelow(parent), namesBelow(parent).slice(0, 25))
  for (const parent of ['com', 'co.uk', 'com.au']) assert.equal(certificatesBelow(parent).length, 80)
})
