import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinedSets, type RecordSet, typedData } from '../../resolver/changes/record-sets.ts'
import { parseName } from '../../resolver/wire/name.ts'
import {
  replacedAfter,
  requireFormerMailKept,
  requireServedMailKept,
  requireSettledMx,
} from './cached-mail.ts'
import { parseReplaced, replacedText } from './replaced-records.ts'

const domain = 'example.com'
const noon = Date.UTC(2030, 0, 1, 12)
const hourMs = 3_600_000
const [server, site, mail] = ['@ 60 A 192.0.2.1', '@ 60 SITE shop', '@ 60 MX 0 mail|mail 60 A 192.0.2.1']

/** Takes lines such as `@ 60 MX 0 @`, separated by `|`. */
function setsOf(text: string): RecordSet[] {
  const sets = text.split('|').map(line => {
    const [name, ttl, type, ...words] = line.split(' ') as [string, string, string, ...string[]]
    const data = typedData(type, words.join(' '), parseName(domain))
    return { name, type, entries: [{ ttlS: Number(ttl), data }] }
  })
  return joinedSets(sets)
}

const changeOf = (before: string, after: string) => ({ domain, before: setsOf(before), after: setsOf(after) })

/** Each of `former` was replaced by a change of its own, the first at noon and each other a second later. */
function check(before: string, after: string, former: readonly string[], now = noon + 10_000): void {
  const history = former.map((text, i) => ({
    at: noon + 1000 * i,
    writes: setsOf(text).map(({ name, type, entries }) => ({
      name,
      type,
      before: entries,
      after: [],
      seen: [],
    })),
  }))
  requireFormerMailKept(changeOf(before, after), history, now)
}

const showSite = (kept: string, former: readonly string[], now?: number): void =>
  check(`${kept}|${server}`, `${kept}|${site}`, former, now)

test('a site replaces the former mail host only when the former MX record has expired', () => {
  const former = ['@ 14400 MX 0 @']
  assert.throws(() => showSite(mail, former, noon + 4 * hourMs - 1), {
    code: 'dns/drops-mail',
    message: /until 2030-01-01 16:00 UTC\. For them, example.com would have no mail server/,
    hint: /^Repeat this change from 2030-01-01 16:00 UTC on/,
  })
  showSite(mail, former, noon + 4 * hourMs)
})

test('every former record that leads to the host counts, until the time at which all is safe', () => {
  const rows: [kept: string, former: string[], time: string][] = [
    [mail, ['@ 14400 MX 0 @', '@ 60 MX 0 @'], '16:00'],
    [mail, ['@ 3600 MX 0 @', '@ 3600 MX 0 mx.example.net.'], '13:00'],
    [mail, ['@ 86400 MX 0 mx.example.net.', '@ 3600 MX 0 @'], '13:01'],
    [mail, ['mail 7200 CNAME @'], '14:00'],
    [`${mail}|mx 60 A 192.0.2.1`, ['@ 3600 MX 0 mx', 'mx 7200 CNAME @'], '13:00'],
    ['lists 60 MX 0 mx.example.net.', ['lists 3600 MX 0 @'], '13:00'],
    [`${mail}|_imaps._tcp 60 SRV 0 0 993 mail`, ['_imaps._tcp 3600 SRV 0 0 993 @'], '13:00'],
    ['@ 60 TXT v=spf1 ip4:192.0.2.1 -all', ['@ 3600 TXT v=spf1 a -all'], '13:00'],
  ]
  for (const [kept, former, time] of rows)
    assert.throws(() => showSite(kept, former), { hint: new RegExp(` ${time} UTC`) }, `${former}`)
  const moved = '@ 60 MX 0 mx.example.net.'
  assert.throws(() => check(`${moved}|mail 60 A 192.0.2.1`, moved, ['@ 3600 MX 0 mail']), /no address/)
})

test('former records that do not need the host, or whose service was given up, stop nothing', () => {
  const harmless = [
    '@ 3600 MX 0 mx.example.net.',
    '@ 3600 MX 0 mail|@ 3600 MX 10 @',
    '@ 3600 MX 0 @|@ 3600 MX 10 mail',
    '@ 3600 A 192.0.2.9',
    'www 3600 CNAME @',
    'lists 3600 MX 0 @',
    '_imaps._tcp 3600 SRV 0 0 993 @',
  ]
  for (const former of harmless) assert.doesNotThrow(() => showSite(mail, [former]), former)
  check(`${mail}|${server}`, `${mail}|@ 60 A 192.0.2.2`, ['@ 3600 MX 0 @'])
})

test('one change cannot both move the mail and give its host to a site', () => {
  const replace = (before: string, after: string) => () =>
    requireServedMailKept(changeOf(before, after), setsOf(before))
  assert.throws(replace(`@ 14400 MX 0 @|${server}`, `${mail}|${site}`), {
    message: /keep the present MX record of example.com for up to 14400 s/,
  })
  assert.throws(
    replace(`@ 60 MX 0 mail|mail 60 CNAME @|${server}`, `${mail}|${site}`),
    /CNAME record of mail/,
  )
  replace(`@ 14400 MX 0 @|${server}`, `${mail}|${server}`)()
  replace(`${mail}|${server}`, `${mail}|${site}`)()
  const invented = '@ 60 MX 0 _dc-mx|_dc-mx 60 A 192.0.2.1'
  const atProvider = `${invented}|_imaps._tcp 60 SRV 0 0 993 @|${server}`
  requireServedMailKept(changeOf(atProvider, `${mail}|${site}`), [], setsOf(atProvider))
})

test('one change cannot both move the mail and remove its host', () => {
  const before = '@ 14400 MX 0 old|old 60 A 192.0.2.9'
  assert.throws(() => requireServedMailKept(changeOf(before, mail), setsOf(before)), {
    message: /present MX record .* 14400 s.* old.example.com would have no address/,
  })
  requireServedMailKept(changeOf(before, `${mail}|old 60 CNAME mail`), setsOf(before))
  const alias = '@ 14400 MX 0 old|old 60 CNAME mx.example.net.'
  assert.throws(() => requireServedMailKept(changeOf(alias, mail), setsOf(alias)), /would have no address/)
})

test('each version of a zone file carries the replaced MX record until its TTL is over', () => {
  const moved = `${mail}|${server}`
  const first = replacedAfter(changeOf(`@ 14400 MX 0 @|${server}|note 60 TXT a`, moved), [], noon)
  assert.deepEqual(first, [
    { at: noon, writes: [{ name: '@', type: 'MX', before: [{ ttlS: 14400, data: '0 example.com.' }] }] },
  ])
  const unchanged = changeOf(moved, moved)
  const second = replacedAfter(unchanged, parseReplaced(replacedText(first)), noon + hourMs)
  assert.equal(replacedText(second), replacedText(first))
  assert.throws(
    () => requireFormerMailKept(changeOf(moved, `${mail}|${site}`), second, noon + 2 * hourMs),
    /until 2030-01-01 16:00 UTC/,
  )
  assert.deepEqual(replacedAfter(unchanged, second, noon + 4 * hourMs), [])
})

test('a log takes over from a zone file only when resolvers have its MX records', () => {
  const moved = `${mail}|${server}`
  const move = changeOf(`@ 14400 MX 0 @|${server}`, moved)
  assert.throws(() => requireSettledMx(move, [], noon), /MX record of example.com differs/)
  const history = replacedAfter(move, [], noon)
  const takeOver = (now: number) => requireSettledMx(changeOf(moved, `${moved}|www 60 CNAME @`), history, now)
  assert.throws(() => takeOver(noon + hourMs), /until 2030-01-01 16:00 UTC/)
  takeOver(noon + 4 * hourMs)
})
