import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { setKey, setsOfRecords } from '../../resolver/changes/record-sets.ts'
import { types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { readMaster } from '../../resolver/zone/parse-zone-file.ts'
import { checkMove, type Move } from './check-move.ts'
import { readExport } from './read-export.ts'
import { scanZone } from './scan-zone.ts'

const apex = parseName('example.com')
const edge = '192.0.2.1'

/** Answers with the records of the name and type. The NSEC record saves the search for common names. */
async function serve(t: TestContext, text: string, chain = '@ NSEC @ SOA') {
  const { records } = readMaster(`$TTL 60\n@ SOA ns host 1 1 1 1 1\n${chain}\n${text}`, { origin: apex })
  const socket = createSocket('udp4', (bytes, { address, port }) => {
    const query = decodeMessage(bytes)
    const asked = query.questions[0]!
    const answers = records.filter(
      ({ name, type }) => name === asked.name && [asked.type, types.CNAME].includes(type),
    )
    socket.send(encodeMessage({ ...query, flags: flagBits.QR | flagBits.AA, answers }), port, address)
  })
  t.after(() => socket.close())
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  return socket.address()
}

async function problemsOf(
  t: TestContext,
  isDelegated: boolean,
  other: string,
  edges: string,
  zone = 'lb ALIAS lb.example.net.\n',
  more: Partial<Move> = {},
) {
  const otherServers = isDelegated ? [] : ['127.0.0.1']
  const { problems } = await checkMove({
    domain: 'example.com',
    parent: { isClear: true, hosts: [], ownHosts: [], ds: [], isDelegated, isServed: true, otherServers },
    sets: readExport({ file: 'export', text: zone }, apex).sets,
    implied: [],
    subzones: [],
    ownKeys: [],
    oldServers: [await serve(t, other)],
    newServers: [await serve(t, edges)],
    isEdge: address => address === edge,
    ...more,
  })
  return problems
}

test('a provider to which the domain moves needs every host, and name servers of its own', async t => {
  const edges = `@ NS ns1.token\nwww A ${edge}\nlb A 192.0.2.7\n`
  assert.deepEqual(await problemsOf(t, true, '@ NS ns1.token\n', edges), [
    'lb.example.com A is missing at the other provider, and 192.0.2.7 at the edges',
    'the other provider names the edge ns1.token.example.com. as a name server: remove that NS record there',
    `www.example.com A is missing at the other provider, and ${edge} at the edges`,
  ])
  const complete = '@ NS ns.example.net.\nwww A 192.0.2.9\nlb AAAA 2001:db8::7\n'
  assert.deepEqual(await problemsOf(t, true, complete, edges), [])
})

test('an alias may have other addresses at the edges, but it must have one', async t => {
  assert.deepEqual(await problemsOf(t, false, 'lb A 192.0.2.7\n', 'lb A 192.0.2.8\n'), [])
  assert.deepEqual(await problemsOf(t, false, 'lb A 192.0.2.7\n', ''), [
    'lb.example.com A is 192.0.2.7 now, and missing at the edges',
  ])
})

test('names and types that the edges add are problems, unless a SITE record asks for them', async t => {
  const [gained] = await problemsOf(t, false, 'lb A 192.0.2.7\n', 'lb A 192.0.2.7\nlb AAAA 2001:db8::7\n')
  assert.equal(gained, 'lb.example.com AAAA is missing now, and 2001:db8::7 at the edges')
  const [mail, shown] = ['@ MX 10 mx.example.net.\n', `@ MX 10 mx.example.net.\nwww A ${edge}\n`]
  for (const before of [mail, `${mail}www A 198.51.100.1\n`]) {
    const problems = await problemsOf(t, false, before, shown, mail, { implied: ['www'] })
    assert.match(problems.join('\n'), /^www\.example\.com A .*dns remove example\.com www SITE[^\n]*$/)
    assert.deepEqual(await problemsOf(t, false, before, shown, `${mail}; inxt: www 300 SITE shop\n`), [])
  }
})

test('a provider whose name servers have no known address is not taken for none', async t => {
  const problemsWith = (hosts: Move['parent']['hosts']) => {
    const state = { isClear: true, isDelegated: false, isServed: true }
    const parent = { ...state, hosts, ownHosts: [], ds: [], otherServers: [] }
    return problemsOf(t, false, '', '', undefined, { parent, oldServers: [] })
  }
  const [problem] = await problemsWith([{ host: 'ns.example.net', addresses: [] }])
  assert.match(
    problem!,
    /^resolvers cannot reach the domain, because no address of ns\.example\.net is found/,
  )
  assert.deepEqual(await problemsWith([]), [])
})

test('a DS record that matches no key is called an outage once the domain has moved', async t => {
  const key = Uint8Array.of(1, 1, 3, 15, ...new Uint8Array(32).fill(7))
  const ds = [Uint8Array.of(0, 1, 15, 2, ...new Uint8Array(32))]
  const lastProblem = async (isDelegated: boolean, ownKeys: Uint8Array[]) => {
    const parent = {
      isClear: true,
      isDelegated,
      isServed: true,
      hosts: [],
      ownHosts: [],
      ds,
      otherServers: [],
    }
    return (await problemsOf(t, isDelegated, '', '', undefined, { parent, ownKeys, oldServers: [] })).at(-1)!
  }
  for (const ownKeys of [[key], []]) {
    assert.match(
      await lastProblem(true, ownKeys),
      /^validating resolvers now reject example\.com, because the parent/,
    )
    assert.match(await lastProblem(false, ownKeys), /^the parent has (a|no) DS record/)
  }
})

test('the delegation of a subdomain that moves too may change', async t => {
  const [before, after] = ['dev NS ns.example.net.\n', 'dev NS a.ns.cdn.example.\n']
  assert.equal((await problemsOf(t, false, before, after, before)).length, 1)
  assert.deepEqual(await problemsOf(t, false, before, after, before, { subzones: ['dev.example.com'] }), [])
})

test("leaving Cloudflare's proxy is no problem, unless a host or a mail server is lost", async t => {
  const proxy = 'a A 104.21.0.1\nb A 172.67.0.1\n@ MX 10 _dc-mx.0123456789ab\n'
  const own = 'a A 198.51.100.1\nb CNAME a\n@ MX 10 a\n'
  assert.deepEqual(await problemsOf(t, false, proxy, own, own), [])
  const wrong = await problemsOf(t, false, `${proxy}@ MX 20 mx.example.net.`, 'b CNAME a\n@ MX 10 a\n', own)
  assert.match(wrong.join('\n'), /^a\.example\.com A .* missing at the edges\nexample\.com MX [^\n]*$/)
})

test('a zone that is not listed is searched along the hosts that its records name', async t => {
  const text =
    'www CNAME front7\nfront7 CNAME web7\nweb7 A 192.0.2.7\n_sip._tls SRV 1 1 1 pbx7\npbx7 A 192.0.2.8\n'
  const { records } = await scanZone([await serve(t, text, '')], apex, {})
  const found = setsOfRecords(records, apex).map(setKey).sort()
  assert.deepEqual(found, ['@ SOA', '_sip._tls SRV', 'front7 CNAME', 'pbx7 A', 'web7 A', 'www CNAME'])
})

test('a subdomain must not lose a DS record, whether it moves too or not', async t => {
  const [cut, ds] = ['dev NS ns.example.net.\n', (tag: number) => `dev DS ${tag} 13 2 ${'AB'.repeat(32)}\n`]
  for (const subzones of [[], ['dev.example.com']]) {
    const problems = await problemsOf(t, false, cut + ds(1) + ds(2), cut + ds(2), cut, { subzones })
    assert.match(problems.join('\n'), /^the edges lack .* dns add example\.com dev DS "1 13 2 \w+"`$/)
    assert.deepEqual(await problemsOf(t, false, cut + ds(1), cut + ds(1) + ds(2), cut, { subzones }), [])
  }
})
