import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runToEnd } from '../../base/work-in-steps.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { type BlockedNames, createBlockedNames, decide } from './blocked-names.ts'
import { decodeList, encodeList } from './compiled-list.ts'
import { readBlockList } from './parse-block-lists.ts'

const asked = ['ads.test', 'x.ads.test', 'ok.ads.test', 'ns.shop.test', 'shop.test', 'bank.example']

function read(text: string) {
  const rules = createBlockedNames('list')
  const { names, ignored, firstInvalid } = runToEnd(readBlockList(text, rules))
  const blocked = asked.filter(name => decide({ own: [], lists: [rules] }, parseName(name))?.isBlocked)
  return { names, ignored, invalid: firstInvalid?.line, blocked }
}

const soa = 'SOA localhost. root.localhost. 1 3600 600 86400 60'
const policies = `ads.test CNAME .
*.ads.test 1h IN CNAME *.
ok.ads.test CNAME rpz-passthru.
ns.shop.test IN 60 CNAME rpz-drop.
`
const absolute = policies.replaceAll('.test ', '.test.RPZ.example. ')

const zones = {
  'without a head': policies,
  'without its name': `$TTL 300\n@ ${soa}\n  NS localhost.\n${policies}`,
  'with its name in $ORIGIN': `$ORIGIN rpz.example.\n@ ${soa}\n@ 300 IN NS localhost.\n${policies}`,
  'with $ORIGIN after the SOA record': `@ ${soa}\n$ORIGIN rpz.example.\n${policies}`,
  'without its name, below a relative $ORIGIN': `@ ${soa}\n$ORIGIN test\n${policies.replaceAll('.test ', ' ')}`,
  'with its name only in the SOA record': `rpz.example. ${soa}\n${policies}`,
  'with absolute names and no name of its own': policies.replaceAll('.test ', '.test. '),
  'indented, with the line ends of Windows': `@ ${soa}\n${policies}`.replace(/(.*)\n/g, '  $1\r\n'),
  'as BIND writes it': `$ORIGIN .
$TTL 300\t; 5 minutes
rpz.example\t\tIN SOA\tlocalhost. root.localhost. (
\t\t\t\t1          ; serial
\t\t\t\t3600       ; refresh (1 hour)
\t\t\t\t600 86400 60
\t\t\t\t)
\t\t\tNS\tlocalhost.
$ORIGIN test.rpz.example.
ads\t\t\tCNAME\t.
\t\t\tRRSIG\tCNAME 13 4 300 (
\t\t\t\t20270201000000 20270101000000 1 rpz.example.
\t\t\t\tabcd
\t\t\t\t)
$ORIGIN ads.test.rpz.example.
*\t\t\tCNAME\t.
ok\t\t\tCNAME\tok.ads.test.
$ORIGIN shop.test.rpz.example.
ns\t\t\tA\t0.0.0.0
`,
  'as dig writes it': `; <<>> DiG <<>> AXFR rpz.example
rpz.example. 300 IN ${soa}\n${absolute}rpz.example. 300 IN ${soa}
key. 0 ANY TSIG hmac-sha256. 1 300 4 AAAA 1 NOERROR 0
;; XFR size: 6 records\n`,
}

for (const [form, text] of Object.entries(zones))
  test(`a policy zone ${form} blocks just its names`, () => {
    const blocked = ['ads.test', 'x.ads.test', 'ns.shop.test']
    assert.deepEqual(read(text), { names: 4, ignored: 0, invalid: undefined, blocked })
  })

test('entries that cannot be applied are counted, and do not keep inline rules from loading', () => {
  for (const text of [
    '32.1.2.0.192.rpz-ip CNAME .',
    'ads.test.rpz-nsdname CNAME .',
    `rpz.example. ${soa}\nads.test. CNAME .`,
    '$ORIGIN ads.test.rpz.example.\n* CNAME .',
    '@ SOA localhost.',
  ])
    assert.deepEqual(read(text), { names: 0, ignored: 1, invalid: undefined, blocked: [] }, text)
})

test('a damaged SOA record loses no policy', () => {
  const zone = zones['as BIND writes it']
  const unclosed = `@ SOA localhost. root.localhost. (\n1 2 3 4 5\n${policies}`
  for (const text of [zone.replace('3600', 'soon'), zone.replace('\t)', ''), unclosed])
    assert.deepEqual(read(text), { ...read(zone), ignored: 1 })
})

test('only the wildcard of the zone itself blocks every name', () => {
  assert.deepEqual(read(`$ORIGIN rpz.example.\n@ ${soa}\n* CNAME .`).blocked, asked)
})

/** Returns the rules as a restart takes them from the compiled list. */
function compiled(text: string, isAllowList = false): BlockedNames {
  const rules = createBlockedNames('list')
  const counts = runToEnd(readBlockList(text, rules, { isAllowList }))
  const { buffer } = Uint8Array.from(Buffer.concat(encodeList({ counts, rules, firstLines: [] }, 'key')))
  return { ...rules, ...runToEnd(decodeList(buffer, 'key'))!.rules }
}

function blockedBy(lists: BlockedNames[], own: BlockedNames[] = []): string[] {
  const names = ['a.test', 'b.a.test', 'c.b.a.test', 'd.a.test']
  return names.filter(name => decide({ own, lists }, parseName(name))?.isBlocked)
}

test('the exact name wins, then the closest wildcard, which does not cover its parent', () => {
  const rows: [lines: string[], blocked: string[]][] = [
    [['*.a.test CNAME .'], ['b.a.test', 'c.b.a.test', 'd.a.test']],
    [['*.a.test CNAME rpz-passthru.', 'b.a.test CNAME .'], ['b.a.test']],
    [['*.a.test CNAME rpz-passthru.', 'a.test CNAME .'], ['a.test']],
    [['*.a.test CNAME rpz-passthru.', '*.b.a.test CNAME .'], ['c.b.a.test']],
    [
      ['*.a.test CNAME .', '*.b.a.test CNAME rpz-passthru.'],
      ['b.a.test', 'd.a.test'],
    ],
    [
      ['*.a.test CNAME .', 'b.a.test CNAME rpz-passthru.'],
      ['c.b.a.test', 'd.a.test'],
    ],
    [['* CNAME rpz-passthru.', 'b.a.test CNAME .'], ['b.a.test']],
    [['* CNAME .', '*.a.test CNAME rpz-passthru.'], ['a.test']],
  ]
  for (const [lines, blocked] of rows)
    for (const text of [lines.join('\n'), lines.toReversed().join('\n')])
      assert.deepEqual(blockedBy([compiled(text)]), blocked, text)
})

test('a zone overrules no exception of the user, and other lists keep their order', () => {
  const zone = compiled('b.a.test CNAME .')
  assert.deepEqual(blockedBy([zone], [compiled('@@||a.test^')]), [])
  assert.deepEqual(blockedBy([zone], [compiled('b.a.test$badfilter')]), [])
  assert.deepEqual(blockedBy([zone, compiled('*.a.test', true)]), [])
  assert.deepEqual(blockedBy([zone, compiled('*.a.test CNAME rpz-passthru.', true)]), [])
  assert.deepEqual(blockedBy([compiled('@@||a.test^\nb.a.test')]), [])
  assert.deepEqual(blockedBy([compiled('*.b.a.test')]), ['b.a.test', 'c.b.a.test'])
})
