import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { chooseRoute, clockProblemOf, type Findings, type RouteChoices } from './choose-route.ts'
import { nat64PrefixOf, translated } from './dns64.ts'
import { localResolution } from './responder.ts'

const usual: RouteChoices = {
  forwarders: [],
  fallbacks: ['tls://f'],
  routers: ['10.0.0.1'],
  routerUse: 'validated',
  isConnected: true,
  isValidating: true,
}
const rows: [findings: Findings, choices: Partial<RouteChoices>, kind: string, text: RegExp][] = [
  [{ first: 'works', router: 'works' }, {}, 'recursion', /root servers/],
  [{ first: 'silent', fallback: 'works', router: 'works' }, {}, 'fallback', /blocks DNS.* by tls:/],
  [{ first: 'redirected', router: 'works' }, {}, 'router', /redirects DNS.* its server 10/],
  [{ first: 'redirected', router: 'works' }, { routerUse: 'never' }, 'none', /--router never/],
  [{ first: 'silent', router: 'unsigned' }, {}, 'none', /10.0.0.1 has no DNSSEC/],
  [{ first: 'silent', router: 'unsigned' }, { routerUse: 'always' }, 'unvalidated', /nothing is validated/],
  [
    { first: 'silent', router: 'works' },
    { forwarders: [{ label: 'tls://q' }] },
    'none',
    /tls:..q does not answer/,
  ],
  [
    { first: 'silent', fallback: 'works' },
    { forwarders: [{ label: 'q', problem: 'refuses' }] },
    'fallback',
    /q refuses/,
  ],
  [
    { first: 'unsigned' },
    { forwarders: [{ label: '10.0.0.1' }] },
    'none',
    /does not forward DNSSEC.*`negativeTrustAnchor: \.` in resolver\.yaml/,
  ],
  [{ first: 'silent', portalHosts: ['hotel.example'] }, {}, 'none', /open http:..hotel.example/],
  [
    { first: 'silent', portalHosts: [] },
    { forwarders: [{ label: 'q', problem: 'refuses' }] },
    'none',
    /because the forwarder q refuses, and this network has a log-in page: open/,
  ],
  [{ first: 'works' }, { isValidating: false }, 'recursion', /root servers without DNSSEC validation/],
  [{ first: 'silent' }, { isConnected: false }, 'none', /no network connection/],
]
for (const [findings, choices, kind, text] of rows) {
  test(`${JSON.stringify([findings, choices])} leads to ${kind}`, () => {
    const route = chooseRoute(findings, { ...usual, ...choices })
    assert.equal(route.kind, kind)
    assert.match(route.text, text)
  })
}

test('only the expired signature of a high zone shows a wrong clock', () => {
  const problemOf = (text: string) =>
    clockProblemOf(
      localResolution(2, [], { ttlS: 5, source: '', reason: { code: reasons.signatureExpired, text } }),
    )
  assert.match(problemOf('com. the signature has expired')!, /clock/)
  assert.equal(problemOf('www.example. the signature has expired'), undefined)
})

test('prefixes of NAT64 are found and applied, with the examples of RFC 6052', () => {
  const examples = {
    '64:ff9b::c000:aa': '64:ff9b::c000:221',
    '2001:db8:122:c000:0:ab00::': '2001:db8:122:c000:2:2100::',
  }
  for (const [known, expected] of Object.entries(examples))
    assert.equal(
      addressText(translated(nat64PrefixOf(parseIpv6(known)!)!, parseIpv4('192.0.2.33')!)),
      expected,
    )
  assert.equal(nat64PrefixOf(parseIpv6('2001:db8::1')!), undefined)
})
