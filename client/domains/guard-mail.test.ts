import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { requireNewRecordsLegible } from '../../resolver/changes/garbled-records.ts'
import { joinedSets, type RecordSet, typedData } from '../../resolver/changes/record-sets.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { hostOf } from './guard-domain.ts'
import { endedServers, requireMailKept, requireOtherMailKept } from './guard-mail.ts'
import { mailProblems, movedAliasWarnings } from './zone-warnings.ts'

const domain = 'example.com'
const network = { suffix: 'cdn.test', edges: [{ address: '203.0.113.1' }] }

/** Takes lines such as `@ MX 0 @`, separated by `|`. */
function setsOf(text: string): RecordSet[] {
  const sets = text.split('|').map(line => {
    const [name, type, ...data] = line.trim().split(' ') as [string, string, ...string[]]
    return { name, type, entries: [{ ttlS: 60, data: typedData(type, data.join(' '), parseName(domain)) }] }
  })
  return joinedSets(sets)
}

function refusal(kept: string, removed: string, added: string, isEdit = true): string {
  const [before, after] = [removed, added].map(own => setsOf(own ? `${kept}|${own}` : kept))
  try {
    requireMailKept({ domain, network, isEdit, before: before!, after: after! })
    return 'allowed'
  } catch (error) {
    assert(isFault(error, 'dns/drops-mail'))
    return `${error.message}\n${error.hint}`
  }
}

const server = '@ A 192.0.2.1'
const site = '@ SITE shop'

test('a change is refused if mail would no longer reach its server', () => {
  const rows: [kept: string, removed: string, added: string, message: RegExp][] = [
    ['@ MX 0 @', server, site, /^example.com would have no mail server: example.com would show a site/],
    ['@ MX 0 mail|mail CNAME @', server, site, /mail.example.com would show a site/],
    ['@ MX 0 mail|mail ALIAS www|www CNAME @', server, site, /would show a site/],
    ['lists MX 0 @', server, site, /^lists.example.com would have no/],
    ['@ MX 0 mail', '* A 192.0.2.1', '* SITE shop', /would show a site/],
    ['@ MX 0 mail|* A 192.0.2.1', '', 'mail TXT text', /would have no address/],
    ['@ MX 0 mail', 'mail A 192.0.2.1', '', /would have no address/],
    ['@ MX 0 mail', 'mail A 192.0.2.1', 'mail CNAME mail', /would have no address/],
    ['@ MX 0 mail', 'mail A 192.0.2.1', 'mail CNAME shop.cdn.test', /would show a site/],
    ['@ MX 0 @', server, '@ ALIAS web.example.net', /would follow the website to web.example.net/],
    ['@ MX 0 @', server, '@ A 203.0.113.1', /addresses of edges/],
    ['@ MX 0 @|@ MX 20 backup.example.net', server, site, /would show a site/],
    [server, '@ MX 0 @', '@ MX 0 typo', /typo.example.com would have no address/],
    [server, '@ MX 0 @', '@ MX 0 .', /null MX/],
    [site, '', '@ MX 0 @', /would show a site/],
    ['@ TXT v=spf1 a -all', server, site, /SPF record of example.com would allow none.*192.0.2.1/s],
    ['_sip._tcp SRV 0 0 5060 @', server, site, /port 5060 of example.com/],
  ]
  for (const [kept, removed, added, message] of rows)
    assert.match(refusal(kept, removed, added), message, kept)
})

test('changes that keep the mail, or move it on purpose, are allowed', () => {
  const rows: [kept: string, removed: string, added: string][] = [
    ['www CNAME @', server, site],
    ['@ MX 0 .', server, site],
    ['@ MX 0 mx.example.net', server, site],
    ['@ MX 0 mail|mail A 192.0.2.1|@ TXT v=spf1 a mx -all', server, site],
    ['@ MX 0 @|@ MX 10 mail|mail A 192.0.2.1', server, site],
    ['@ MX 0 mail|@ MX 10 @|mail A 192.0.2.2', server, site],
    ['@ MX 0 a|@ MX 0 b|a A 192.0.2.1', 'b A 192.0.2.2', ''],
    ['@ MX 0 @', server, '@ A 192.0.2.2'],
    ['@ MX 0 @|@ AAAA 2001:db8::1', server, ''],
    ['@ MX 0 mail', 'mail A 192.0.2.1', 'mail ALIAS mx.example.net'],
    ['@ MX 0 mail', 'mail A 192.0.2.1', 'mail A 203.0.113.1'],
    ['@ MX 0 a.sub', 'a.sub A 192.0.2.1', 'sub NS ns.example.net'],
    [server, '@ MX 0 @', '@ MX 0 mx.example.net'],
    [server, '', '@ MX 0 later'],
    [`@ MX 0 @|${site}`, '', 'note TXT mail was broken before'],
    ['_web._tcp SRV 0 0 443 @', server, site],
  ]
  for (const [kept, removed, added] of rows) assert.equal(refusal(kept, removed, added), 'allowed', kept)
})

test('the refusal has the commands that keep the mail', () => {
  const commands = (kept: string, removed = server, isEdit = true): string[] =>
    refusal(kept, removed, site, isEdit)
      .match(/(?<=^ {2}).*/gm)!
      .map(line => line.replace('inxt domain dns ', ''))
  assert.deepEqual(commands('@ MX 0 @|lists MX 5 @|mail CNAME @', `${server}|@ AAAA 2001:db8::1`), [
    'set example.com mail A 192.0.2.1',
    'set example.com mail AAAA 2001:db8::1',
    "add example.com @ MX 0 mail.example.com --instead-of '0 example.com.'",
    "add example.com lists MX 5 mail.example.com --instead-of '5 example.com.'",
  ])
  assert.equal(commands('@ MX 0 @|mail CNAME webmail.example.net')[0], 'set example.com mx A 192.0.2.1')
  assert.deepEqual(commands('@ MX 0 @', '@ ALIAS host.example.net'), [
    "add example.com @ MX 0 host.example.net --instead-of '0 example.com.'",
  ])
  assert.deepEqual(commands('@ MX 0 @', server, false), ['mail A 192.0.2.1', '@ MX 0 mail.example.com.'])
  assert.deepEqual(commands('@ MX 10 mail|* CNAME @'), ['set example.com mail A 192.0.2.1'])
  const services = '_caldav._tcp SRV 0 0 2079 @|_imaps._tcp SRV 0 5 993 @|_web._tcp SRV 0 0 443 @'
  const moved = [
    "add example.com _caldav._tcp SRV 0 0 2079 mail.example.com --instead-of '0 0 2079 example.com.'",
    "add example.com _imaps._tcp SRV 0 5 993 mail.example.com --instead-of '0 5 993 example.com.'",
  ]
  assert.deepEqual(commands(`${services}|mail A 192.0.2.1`), moved)
  assert.deepEqual(commands(services), ['set example.com mail A 192.0.2.1', ...moved])
})

test('a check reports mail that does not reach its server, and policies that receivers ignore', () => {
  const problems = (text: string): string => mailProblems(domain, setsOf(text), network.suffix).join()
  assert.match(problems(`@ MX 0 @|${site}`), /example.com shows a site/)
  assert.match(problems('@ MX 0 mail|@ MX 9 backup.example.net'), /mail.example.com has no address/)
  assert.match(problems('@ TXT v=spf1\u00a0-all'), /no-break space/)
  assert.equal(problems(`@ MX 0 @|@ MX 9 gone|${server}|parked MX 0 .|@ TXT v=spf1 mx -all`), '')
})

test('a pasted policy is refused with the name of its odd character, unless the zone has it already', () => {
  const rows: [line: string, message: RegExp][] = [
    [
      '@ TXT v=spf1 mx\u00a0-all',
      /SPF record of example.com has a no-break space \(U\+00A0\) after "v=spf1 mx"/,
    ],
    ['@ TXT "v=spf1\\160-all"', /no-break space/],
    ['@ TXT \u201cv=spf1 -all\u201d', /U\+201C\) at its start/],
    ['@ TXT "v=spf1" "-all"', /lacks its spaces/],
    ['_dmarc TXT v=DMARC1;\u202fp=reject', /DMARC record of _dmarc.example.com has a no-break space/],
    ['s._domainkey TXT k=rsa;\u200bp=AAAA', /DKIM record .* \(U\+200B\)/],
  ]
  const nameIn = (name: string): string => hostOf(name, domain)
  for (const [line, message] of rows) {
    const after = setsOf(line)
    assert.throws(() => requireNewRecordsLegible([], after, nameIn), { message })
    requireNewRecordsLegible(after, after, nameIn)
  }
  requireNewRecordsLegible([], setsOf('@ TXT caf\u00e9\u00a0v=spf1|@ TXT v=spf1 -all'), nameIn)
})

test('the mail of another domain counts if its preferred servers are hosts that lose theirs', () => {
  const kept = 'mail CNAME @|mx A 192.0.2.2'
  const change = { domain, network, before: setsOf(`${kept}|${server}`), after: setsOf(`${kept}|${site}`) }
  const check = (other: string) => () =>
    requireOtherMailKept(endedServers(change), 'other.test', setsOf(other))
  for (const other of ['@ MX 0 example.com.', '@ MX 0 mail.example.com.|@ MX 9 mx.example.net.'])
    assert.throws(check(other), /other.test would have no mail server/)
  for (const other of ['@ MX 0 mx.example.com.', '@ MX 0 mx.example.net.|@ MX 9 example.com.', '@ MX 0 .'])
    assert.doesNotThrow(check(other))
  assert.equal(endedServers({ ...change, after: setsOf(`${kept}|@ A 192.0.2.3`) }).size, 0)
})

test('a change names the aliases that follow a host to the edges', () => {
  const warnings = (kept: string, removed: string, added: string): string =>
    movedAliasWarnings(domain, setsOf(`${kept}|${removed}`), setsOf(`${kept}|${added}`)).join()
  const aliases = 'www CNAME @|imap CNAME @|smtp CNAME imap|pop CNAME mail|mail A 192.0.2.1'
  assert.match(warnings(aliases, server, site), /: imap\.example\.com, smtp\.example\.com\. /)
  assert.equal(warnings('www CNAME @', server, site), '')
  assert.equal(warnings(aliases, site, '@ SITE blog'), '')
  assert.equal(warnings(`${site}|mail A 192.0.2.1`, 'blog CNAME mail', 'blog CNAME @'), '')
})
