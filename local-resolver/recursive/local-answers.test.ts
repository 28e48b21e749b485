import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runToEnd } from '../../base/work-in-steps.ts'
import { types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { isWithin, nameText, parseName, rootName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { readMaster } from '../../resolver/zone/parse-zone-file.ts'
import { type Rrset, rrsetsOf, setsByOwner } from '../../resolver/zone/rrset.ts'
import { createBlockedNames, decide } from '../filter/blocked-names.ts'
import { readBlockList, readHosts } from '../filter/parse-block-lists.ts'
import { createMatcher } from '../filter/regular-expressions.ts'
import { followAliases } from './local-aliases.ts'
import { createLocalAnswers } from './local-answers.ts'
import { namesWithPublicRecords, publicMark } from './public-records.ts'
import type { Resolution } from './recursor.ts'
import { localResolution } from './responder.ts'

const blockList = `[Adblock Plus 2.0]
! Title: a list
# a comment
127.0.0.1 localhost
0.0.0.0 0.0.0.0
0.0.0.0 exact.example two.example # both
127.0.0.1 old.example
plain.example
*.wild.example
||below.example^
||options.example^$important
||part.example/path
@@||fine.below.example^
/banner[0-9]+/
example.net##.advert
address=/dnsmasq.example/0.0.0.0
server=/forwarded.example/192.0.2.1
local-zone: "unbound.example." always_nxdomain
policy.example CNAME .
*.policies.example 300 IN CNAME .
bücher.example
0.0.0.0 localytics.example bad..name after.example
||important.example^$important
@@||important.example^
|start.example^
||pipe.example^|
||ad*.star.example^
track*.example
.dot.example
=equal.example
address=/one.example/two.example/#
server=/usual.wild.example/#
local-data: "data.example. 60 IN A 0.0.0.0"
open.wild.example CNAME rpz-passthru.
none.example CNAME *.
$TTL 60
@ SOA localhost. root.localhost. 1 2 3 4 5
fe80::1%lo0 localhost
^(.+[_.-])?adse?rv(er?|ice)?s?[[:digit:]]*[_.-]
@@/^banner7\\./
/^(x+x+)+y$/
/^(a)\\1$/
^pixel\\.;querytype=AAAA
/ads/banner/
||service.example^$3p
||docs.example^$document,script
`

describe('block lists', () => {
  const rules = createBlockedNames('a list', createMatcher())
  const { names, ignored, firstIgnored } = runToEnd(readBlockList(blockList, rules))
  runToEnd(
    readBlockList('once.below.example\n0.0.0.0 hosts.below.example\n', rules, {
      isAllowList: true,
    }),
  )
  const rows: [name: string, isBlocked: boolean][] = [
    ['exact.example', true],
    ['two.example', true],
    ['www.exact.example', false],
    ['old.example', true],
    ['plain.example', true],
    ['a.wild.example', true],
    ['below.example', true],
    ['a.b.below.example', true],
    ['fine.below.example', false],
    ['a.fine.below.example', false],
    ['once.below.example', false],
    ['options.example', true],
    ['part.example', false],
    ['example.net', false],
    ['a.dnsmasq.example', true],
    ['forwarded.example', false],
    ['a.unbound.example', true],
    ['policy.example', true],
    ['a.policies.example', true],
    ['xn--bcher-kva.example', true],
    ['localytics.example', true],
    ['after.example', true],
    ['a.important.example', true],
    ['start.example', true],
    ['a.start.example', false],
    ['a.pipe.example', true],
    ['ads.star.example', true],
    ['b.ad7.c.star.example', true],
    ['bad.star.example', false],
    ['tracker.example', true],
    ['a.tracker.example', false],
    ['a.dot.example', true],
    ['equal.example', true],
    ['a.one.example', true],
    ['a.two.example', true],
    ['a.usual.wild.example', false],
    ['data.example', true],
    ['open.wild.example', false],
    ['none.example', true],
    ['hosts.below.example', false],
    ['banner12.example', true],
    ['banner7.example', false],
    ['eu.adserver2.example', true],
    [`${'x'.repeat(60)}.example`, false],
    ['service.example', false],
    ['localhost', false],
    ['example', false],
  ]
  for (const [name, isBlocked] of rows) {
    test(name, () =>
      assert.equal(decide({ own: [], lists: [rules] }, parseName(name))?.isBlocked === true, isBlocked),
    )
  }
  test('a decision names its line, and the rules of the user win', () => {
    const own = createBlockedNames('rules')
    runToEnd(readBlockList('@@||important.example^\n||fine.below.example^\n', own))
    const names = ['a.below.example', 'banner1.example', 'important.example', 'fine.below.example']
    assert.deepEqual(
      names.map(name => Object.values(decide({ own: [own], lists: [rules] }, parseName(name))!).join()),
      ['true,a list,10', 'true,a list,14', 'false,rules,1', 'true,rules,2'],
    )
  })
  test('a path in a list for browsers is not a regular expression', () => {
    const list = createBlockedNames('list', createMatcher())
    runToEnd(readBlockList('/ads/\n||service.example^$third-party\n', list))
    for (const name of ['downloads.example', 'service.example'])
      assert.equal(decide({ own: [], lists: [list] }, parseName(name)), undefined)
  })
  test('the shortcut for names in lower case gives the same rules', () => {
    const long = `${'a'.repeat(63)}.`.repeat(3)
    const names = ['a.test', '.b.test', 'c..test', 'local', `${'d'.repeat(64)}.test`]
    names.push(long + 'e'.repeat(61), long + 'e'.repeat(62))
    const text = names.flatMap(name => [name, `0.0.0.0 ${name}`, `||${name}^`]).join('\n')
    for (const isAllowList of [false, true]) {
      const [lower, upper] = [text, text.toUpperCase()].map(spelled => {
        const list = createBlockedNames('list')
        return [runToEnd(readBlockList(spelled, list, { isAllowList })).ignored, list.names.packed()]
      })
      assert.deepEqual(lower, upper)
    }
  })
  test('names are counted, and rules for parts of pages ignored', () => {
    assert.deepEqual([names, ignored, firstIgnored], [33, 9, { line: 12, text: '||part.example/path' }])
  })
})

function shown({ rcode, answers }: Resolution): string {
  return [rcode, ...answers.flatMap(set => set.data.map(data => dataText(data, set.type)))].join(' ')
}

describe('local answers', () => {
  const rules = createBlockedNames('a list')
  runToEnd(readBlockList('ads.example', rules))
  runToEnd(readHosts('192.168.1.9 nas.home nas\nfd00::9 nas.home\n', rules))
  const lines = [
    `192.168.1.8 family.example *.family.example tv.local tv.home tv${publicMark}`,
    '10.0.0.8 vault.example',
  ]
  runToEnd(readHosts(lines.join('\n'), rules))
  const zone =
    'web.lan. A 192.168.1.7\n*.dev.lan. A 127.0.0.1\na.dev.lan. A 127.0.0.2\nwww.lan. CNAME web.lan.\n' +
    'alias.family.example. CNAME web.lan.\n'
  const { records } = readMaster(zone, { origin: rootName, file: 'records', defaultTtlS: 60 })
  const own = setsByOwner(records)
  const local = createLocalAnswers({
    hasPublicRecords: owner => namesWithPublicRecords(lines).has(owner),
    filterOf: () => ({ own: [], lists: [rules] }),
    hosts: () => rules.hosts,
    records: () => own,
    isPrivate: name => isWithin(name, parseName('corp.example')),
  })
  const rows: [name: string, type: number, expected: string | undefined][] = [
    ['ads.example', types.A, '0 0.0.0.0'],
    ['ads.example', types.AAAA, '0 ::'],
    ['ads.example', types.MX, '0'],
    ['nas.home', types.A, '0 192.168.1.9'],
    ['nas.home', types.AAAA, '0 fd00::9'],
    ['nas', types.AAAA, '0'],
    ['vault.example', types.MX, '0'],
    ['tv', types.TXT, '0'],
    ['tv.home', types.TXT, '0'],
    ['tv.local', types.TXT, '0'],
    ['family.example', types.AAAA, '0'],
    ['family.example', types.HTTPS, '0'],
    ['family.example', types.MX, undefined],
    ['family.example', types.SOA, undefined],
    ['_acme-challenge.family.example', types.TXT, undefined],
    ['x.alias.family.example', types.A, '0 192.168.1.8'],
    ['localhost', types.A, '0 127.0.0.1'],
    ['a.localhost', types.AAAA, '0 ::1'],
    ['printer.local', types.A, '3'],
    ['1.1.168.192.in-addr.arpa', types.PTR, '3'],
    ['9.1.168.192.in-addr.arpa', types.PTR, '0 nas.home.'],
    [`9.${'0.'.repeat(28)}0.d.f.ip6.arpa`, types.PTR, '0 nas.home.'],
    ['1.0.0.127.in-addr.arpa', types.PTR, '0 localhost.'],
    ['x.dev.lan', types.A, '0 127.0.0.1'],
    ['a.dev.lan', types.A, '0 127.0.0.2'],
    ['b.a.dev.lan', types.A, undefined],
    ['www.lan', types.A, '0 web.lan.'],
    ['www.example', types.A, undefined],
  ]
  for (const [name, type, expected] of rows) {
    test(`${name} ${type}`, () => {
      const answer = local.answer(parseName(name), type, '')
      assert.equal(answer && shown(answer), expected)
    })
  }

  const received = (name: string, rcode: number, text: string): Resolution => {
    const sets = rrsetsOf(readMaster(text, { origin: rootName, file: 'answer', defaultTtlS: 60 }).records)
    return local.inspect(parseName(name), localResolution(rcode, sets, { ttlS: 60, source: '' }), '')
  }

  test('a public answer neither denies a name with a local address, nor makes it an alias', () => {
    assert.equal(shown(received('nas.family.example', 3, '')), '0')
    assert.equal(shown(received('nas.other.example', 3, '')), '3')
    const alias = received(
      'www.family.example',
      0,
      'www.family.example. CNAME cdn.example.\ncdn.example. TXT a',
    )
    assert.deepEqual([shown(alias), nameText(alias.answers[0]!.name)], ['0 "a"', 'www.family.example.'])
  })

  test('the rebinding protection covers the address hints of HTTPS records', () => {
    const count = (name: string, params: string) =>
      received(name, 0, `${name}. HTTPS 1 cdn.example. ${params}`).answers.length
    const params = ['alpn=h2 ipv4hint=192.0.2.1,10.0.0.1', 'ipv6hint=fd00::1', 'ipv4hint=192.0.2.1', '']
    assert.deepEqual(
      params.map(one => count('www.example', one)),
      [0, 0, 1, 1],
    )
    assert.equal(count('www.corp.example', 'ipv4hint=10.0.0.1'), 1)
  })

  test('an HTTPS record is blocked with its target', () => {
    const count = (target: string) =>
      received('www.example', 0, `www.example. HTTPS 1 ${target} ipv4hint=192.0.2.1`).answers.length
    assert.deepEqual(['ADS.example.', 'cdn.example.', '.'].map(count), [0, 1, 1])
  })

  test('aliases lead to local and to other names', async () => {
    const set = (name: string, type: number, text: string): Rrset => {
      const data = type === types.CNAME ? { kind: 'host' as const, host: parseName(text) } : undefined
      const bytes = { kind: 'address' as const, bytes: Uint8Array.of(192, 0, 2, 1) }
      return { name: parseName(name), type, ttlS: 60, data: [data ?? bytes], signatures: [] }
    }
    const aliases = new Map([
      ['shop.lan', set('shop.lan', types.CNAME, 'Www.lan')],
      ['www.lan', set('www.lan', types.CNAME, 'shop.example')],
      ['loop.lan', set('loop.lan', types.CNAME, 'loop.lan')],
    ])
    const follow = followAliases(
      name => {
        const found = aliases.get(nameText(name).slice(0, -1))
        const isPersonal = found === aliases.get('shop.lan')
        return found && localResolution(0, [found], { ttlS: 60, source: 'local records', isPersonal })
      },
      (_, resolution) => resolution,
      {
        resolve: async name =>
          localResolution(0, [set(nameText(name), types.A, '')], { ttlS: 5, source: 'a server' }),
      },
    )
    const answer = async (name: string, type: number) => shown((await follow(parseName(name), type, ''))!)
    assert.equal(await answer('shop.lan', types.A), '0 Www.lan. shop.example. 192.0.2.1')
    assert.equal(await answer('shop.lan', types.CNAME), '0 Www.lan.')
    assert.equal(await answer('loop.lan', types.A), '2')
    const isPersonal = async (name: string) => (await follow(parseName(name), types.A, ''))!.isPersonal
    assert.deepEqual([await isPersonal('shop.lan'), await isPersonal('www.lan')], [true, false])
  })

  const answered = (address: readonly number[], alias?: string): Resolution => {
    const name = parseName('www.example')
    const bytes = Uint8Array.from(address)
    const set = { name, ttlS: 60, signatures: [] }
    const host = alias === undefined ? [] : [{ kind: 'host', host: parseName(alias) } as const]
    const sets = [
      ...host.map(data => ({ ...set, type: types.CNAME, data: [data] })),
      { ...set, type: types.A, data: [{ kind: 'address', bytes } as const] },
    ]
    return localResolution(0, sets, { ttlS: 60, source: 'a server' })
  }
  const inspected: [what: string, name: string, resolution: Resolution, expected: string][] = [
    ['a public address passes', 'www.example', answered([192, 0, 2, 1]), '0 192.0.2.1'],
    ['a private address does not', 'www.example', answered([192, 168, 1, 1]), '0'],
    ['nor does loopback', 'www.example', answered([127, 0, 0, 1]), '0'],
    ['nor does 0.0.0.0', 'www.example', answered([0, 0, 0, 0]), '0'],
    ['nor the rest of its network', 'www.example', answered([0, 1, 2, 3]), '0'],
    ['nor ::', 'www.example', answered(Array(16).fill(0)), '0'],
    ['nor ::1', 'www.example', answered([...Array(15).fill(0), 1]), '0'],
    ['nor ::ffff:0.0.0.0', 'www.example', answered([...Array(10).fill(0), 255, 255, 0, 0, 0, 0]), '0'],
    ['Plex may have one', '10-0-0-1.a.plex.direct', answered([10, 0, 0, 1]), '0 10.0.0.1'],
    ['so may any DNSBL', '9.2.0.192.list.example', answered([127, 0, 0, 2]), '0 127.0.0.2'],
    ['also one of domains', 'spam.example.list.example', answered([127, 0, 1, 2]), '0 127.0.1.2'],
    ['but not that of local programs', '9.2.0.192.list.example', answered([127, 0, 0, 1]), '0'],
    ['nor one of the home', '9.2.0.192.list.example', answered([192, 168, 1, 1]), '0'],
    ['a shorter name is no DNSBL', 'www.list.example', answered([127, 0, 0, 2]), '0'],
    ['except in a private domain', 'a.corp.example', answered([10, 0, 0, 1]), '0 10.0.0.1'],
    [
      'an alias to a blocked name gets no address, not even 0.0.0.0',
      'www.example',
      answered([192, 0, 2, 1], 'Ads.example'),
      '0',
    ],
  ]
  for (const [what, name, resolution, expected] of inspected) {
    test(`${what}: ${nameText(parseName(name))}`, () =>
      assert.equal(shown(local.inspect(parseName(name), resolution, '')), expected))
  }

  test('the 0.0.0.0 of a filtering forwarder is removed, and its reason stays', () => {
    const reason = { code: reasons.filtered, text: 'a server filters this name' }
    const found = local.inspect(parseName('www.example'), { ...answered([0, 0, 0, 0]), reason }, '')
    assert.deepEqual([shown(found), found.reason], ['0', reason])
  })

  test('a DNSBL may give several verdicts, but no public address beside one', () => {
    const name = parseName('9.2.0.192.list.example')
    const beside = (other: readonly number[]): string => {
      const sets = [[127, 0, 0, 2], other].map(address => answered(address).answers[0]!)
      const both = { ...sets[0]!, data: sets.flatMap(({ data }) => data) }
      return shown(local.inspect(name, localResolution(0, [both], { ttlS: 60, source: 'a server' }), ''))
    }
    assert.match(beside([127, 0, 0, 4]), /127\.0\.0\.2.*127\.0\.0\.4/)
    assert.equal(beside([192, 0, 2, 1]), '0')
  })
})

describe('options of AdGuard rules', () => {
  function answerer(own: string, list: string, hasAddresses = true) {
    const read = (text: string) => {
      const rules = createBlockedNames('list', createMatcher())
      return { rules, ...runToEnd(readBlockList(text, rules, { hasAddresses })) }
    }
    const [first, second] = [read(own), read(list)]
    const { answer } = createLocalAnswers({
      filterOf: () => ({ own: [first.rules], lists: [second.rules] }),
      hosts: () => new Map(),
      records: () => new Map(),
      isPrivate: () => false,
    })
    const ask = (name: string, type: number = types.A): string | undefined => {
      const found = answer(parseName(name), type, '')
      const texts = found?.answers.flatMap(set => set.data.map(data => dataText(data, set.type)))
      return found && [found.rcode, ...texts!].join(' ')
    }
    return { ask, ignored: first.ignored + second.ignored }
  }

  test('$badfilter switches off the same rule of any list, and no other', () => {
    const list =
      '||a.example^\n||b.a.example^\n||ad*.example^\n||c.example^\n@@||d.c.example^\n|c.example^$badfilter'
    const { ask, ignored } = answerer(
      '||a.example^$badfilter\n||ad*.example^$badfilter\n@@||d.c.example^$badfilter',
      list,
    )
    assert.equal(ignored, 0)
    assert.deepEqual(
      ['a.example', 'ads.example', 'b.a.example', 'c.example', 'd.c.example'].map(name => ask(name)),
      [undefined, undefined, '0 0.0.0.0', '0 0.0.0.0', '0 0.0.0.0'],
    )
  })

  test('$badfilter reaches expressions and rewrites, but no list reaches a rule of the user', () => {
    const rules = [
      '/^ads[0-9]\\./$badfilter',
      '||a.example^$dnsrewrite=192.0.2.1,badfilter',
      '||own.example^',
    ]
    const list = ['/^ads[0-9]\\./', '||a.example^$dnsrewrite=192.0.2.1', '||a.example^$dnsrewrite=192.0.2.2']
    const { ask, ignored } = answerer(rules.join('\n'), [...list, '||own.example^$badfilter'].join('\n'))
    assert.equal(ignored, 0)
    assert.deepEqual(
      ['ads1.example', 'a.example', 'own.example'].map(name => ask(name)),
      [undefined, '0 192.0.2.2', '0 0.0.0.0'],
    )
  })

  const orders: [lines: string[], expected: string | undefined][] = [
    [['||a.example^$dnsrewrite=REFUSED', '||a.example^$dnsrewrite=b.test'], '5'],
    [['||example^$dnsrewrite=NXDOMAIN', '||a.example^$dnsrewrite=192.0.2.1'], '3'],
    [['||a.example^$dnsrewrite=b.test', '||a.example^$dnsrewrite=192.0.2.1'], '0 b.test.'],
    [['|a.example^$dnsrewrite=2001:db8::1', '||a.example^$dnsrewrite=192.0.2.1'], '0 192.0.2.1'],
    [['||a.*^$dnsrewrite=safe.test', '||a.example^$important'], '0 safe.test.'],
    [['*$dnsrewrite=REFUSED,denyallow=example'], undefined],
    [['||example^$dnsrewrite=192.0.2.1', '@@||a.example^$dnsrewrite'], undefined],
    [['||example^$dnsrewrite=192.0.2.1', '@@||a.example^$dnsrewrite', '||a.example^'], '0 0.0.0.0'],
    [['||example^$dnsrewrite=192.0.2.1', '@@||a.example^$dnsrewrite=192.0.2.2'], '0 192.0.2.1'],
    [['||example^$dnsrewrite=192.0.2.1', '@@||a.example^$dnsrewrite=NOERROR;A;192.0.2.1'], undefined],
    [['||a.example^$important', '@@||a.example^$important'], undefined],
    [['*$important,denyallow=org', '@@||a.example^'], '0 0.0.0.0'],
    [['||a.example^', '@@*$denyallow=org'], undefined],
  ]
  for (const [lines, expected] of orders)
    test(`${lines.join(' and ')}, in any order`, () => {
      for (const list of [lines, lines.toReversed()]) {
        const { ask, ignored } = answerer('', list.join('\n'))
        assert.deepEqual([ask('a.example'), ignored], [expected, 0])
      }
    })

  test('a rule with an exception that cannot match is ignored', () => {
    const { ask, ignored } = answerer(
      '',
      '*$denyallow=*.example\n*$denyallow=~example\n||a.example^$dnsrewrite',
    )
    assert.deepEqual([ask('a.example'), ignored], [undefined, 3])
  })

  test('$denyallow limits its own rule only', () => {
    const { ask } = answerer('', '*$denyallow=com|net\n||a.com^$denyallow=ok.a.com\n||ads.net^')
    const blocked = ['x.org', 'x.com', 'a.com', 'b.a.com', 'x.ok.a.com', 'ads.net'].filter(name => ask(name))
    assert.deepEqual(blocked, ['x.org', 'a.com', 'b.a.com', 'ads.net'])
  })

  const rewrites = [
    '||nas.example^$dnsrewrite=192.0.2.1',
    '||nas.example^$dnsrewrite=NOERROR;A;192.0.2.2',
    '||search.example^$dnsrewrite=NOERROR;CNAME;safe.search.example',
    '|gone.example^$dnsrewrite=NXDOMAIN;;',
    '||popup.example^$dnsrewrite=ad-block.dns.adguard.com',
    '||mail.example^$dnsrewrite=NOERROR;MX;10 mx.example',
    '||typo.example^$dnsrewrite=192.0.2.256',
  ].join('\n')

  test('$dnsrewrite gives addresses, an alias or a code', () => {
    const { ask, ignored } = answerer('', rewrites)
    assert.equal(ignored, 2)
    assert.equal(ask('x.nas.example'), '0 192.0.2.1 192.0.2.2')
    assert.equal(ask('nas.example', types.AAAA), '0')
    assert.equal(ask('www.search.example'), '0 safe.search.example.')
    assert.equal(ask('safe.search.example'), undefined)
    assert.deepEqual([ask('gone.example'), ask('x.gone.example')], ['3', undefined])
  })

  test('a downloaded list may block by $dnsrewrite, but lead nowhere', () => {
    const { ask, ignored } = answerer('', rewrites, false)
    assert.equal(ignored, 5)
    assert.deepEqual(
      ['nas.example', 'search.example', 'gone.example', 'popup.example'].map(name => ask(name)),
      [undefined, undefined, '3', '0 0.0.0.0'],
    )
  })

  test('a canary does not exist while anything is blocked, unless it is exempt', () => {
    const canary = 'use-application-dns.net'
    assert.equal(answerer('', '').ask(canary), undefined)
    assert.equal(answerer('', canary).ask(canary), '3')
    assert.equal(answerer('', 'ads.example').ask(canary), '3')
    assert.equal(answerer(`@@||${canary}^`, 'ads.example').ask(canary), undefined)
  })
})
