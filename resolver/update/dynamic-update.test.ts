import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keyAuthor } from '../changes/change-key.ts'
import type { ChangeLog } from '../changes/change-log.ts'
import { Draft } from '../changes/draft.ts'
import { dsTexts } from '../changes/key-records.ts'
import { dataOfEntry } from '../changes/record-sets.ts'
import type { Surroundings } from '../changes/surroundings.ts'
import { dataAt, date, edited, logWith, withChanges } from '../changes/testing-changes.ts'
import {
  builtOf,
  linesIn,
  nowS,
  recordsIn,
  signedLog,
  surroundings,
} from '../changes/testing-surroundings.ts'
import { validateZone } from '../dnssec/validate-zone.ts'
import { signMessage } from '../transfer/tsig.ts'
import { classes, opcodes, parseType, rcodeText, types } from '../wire/codes.ts'
import { ednsOf, optRecord } from '../wire/edns.ts'
import { opcodeBits } from '../wire/header.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import { answerUpdate } from './dynamic-update.ts'

const key = { name: parseName('tool'), algorithm: parseName('hmac-sha256'), secret: Buffer.alloc(32, 7) }
const author = keyAuthor(key.secret)
const apex = parseName('example.com')
const child = parseName('dev.example.com')
const childKey = `257 3 15 ${Buffer.alloc(32, 2).toString('base64')}`
const children = [
  {
    apex: child,
    hosts: [{ name: parseName('ns1.other.dev.example.com'), addresses: ['192.0.2.54'] }],
    ttlS: 3600,
    keys: [childKey],
    ds: dsTexts(child, [childKey]).map(data => ({ ttlS: 3600, data })),
  },
]
const withSites = [
  'blog SITE blog',
  '*.apps SITE blog',
  'lb ALIAS lb.example.',
  'lb A 192.0.2.1',
  'own A 192.0.2.1',
  'x SITE gone',
]

/** Lines are those of nsupdate: `add www 60 A 192.0.2.1`, `delete www A`, `yxrrset www A` and `nxrrset www A`. */
function recordOf(line: string): ResourceRecord {
  const [verb, name, ...words] = line.split(' ')
  const ttlS = verb === 'add' ? Number(words.shift()) : 0
  const [type, data] = [words[0], words.slice(1).join(' ')]
  const classOfData = verb === 'delete' ? classes.NONE : classes.IN
  return {
    name: absoluteName(name!, apex),
    type: type === undefined ? types.ANY : parseType(type)!,
    class: data !== '' ? classOfData : verb === 'nxrrset' ? classes.NONE : classes.ANY,
    ttlS,
    data: data === '' ? { kind: 'address', bytes: new Uint8Array() } : dataOfEntry(type!, { ttlS, data }),
  }
}

class Server {
  log: ChangeLog
  around: Surroundings
  why = ''
  additionals: ResourceRecord[] = []
  response: Uint8Array = new Uint8Array()
  #hasTransferred = false

  constructor(log: ChangeLog, around: Surroundings) {
    this.log = log
    this.around = around
  }

  static async with(lines: readonly string[], around: Partial<Surroundings> = {}, types = ['*']) {
    const log = await edited(await logWith(...lines), draft => {
      draft.extras.grant = { id: author.by, name: 'tool', names: ['*'], types, boxes: [] }
    })
    return new Server(log, { ...surroundings, ...around })
  }

  shown(name?: string): string[] {
    const lines = linesIn(builtOf(this.log, this.around).transferred!())
    return lines.filter(line => name === undefined || line.startsWith(`${name} `))
  }

  transfer(): string[] {
    this.#hasTransferred = true
    return this.shown()
  }

  async send(...lines: readonly string[]): Promise<string> {
    const isUpdate = (line: string): boolean => /^(add|delete) /.test(line)
    const message = encodeMessage({
      id: 1,
      flags: opcodeBits(opcodes.UPDATE),
      questions: [{ name: apex, type: types.SOA, class: classes.IN }],
      answers: lines.filter(line => !isUpdate(line)).map(recordOf),
      authorities: lines.filter(isUpdate).map(recordOf),
      additionals: this.additionals,
    })
    this.response = await answerUpdate(signMessage(message, key, { timeS: nowS }).packet, {
      apex,
      keys: [key],
      date: () => date,
      recordsOf: log => builtOf(log, this.around).content!,
      hasTransferred: () => this.#hasTransferred,
      history: {
        isOfEdge: address => /^(192\.0\.2\.|2001:db8::)5\d$/.test(address),
        wasOfTarget: (_, address) => address.startsWith('203.0.113.'),
      },
      change: async (_, edit) => {
        const draft = new Draft(this.log)
        edit(draft)
        const change = await draft.sign({ author, note: 'test', date })
        if (change !== undefined) this.log = withChanges(this.log, change)
      },
      onRefused: why => {
        this.why = why
      },
    })
    return rcodeText(this.response[3]! & 0xf)
  }
}

const isSoa = (line: string): boolean => line.includes(' SOA ')
const withoutTtl = (line: string): string => line.replace(/ \d+ /, ' ')
const setOf = (line: string): string => withoutTtl(line).split(' ', 2).join(' ')
const beyond = (lines: readonly string[], others: readonly string[]) =>
  lines.filter(line => !isSoa(line) && !others.includes(line))

/** Each returns the update with which the tool makes a zone equal to a file. */
const tools = {
  /** Replaces whole sets, and leaves the SOA record alone. */
  octodns(zone: readonly string[], file: readonly string[]): string[] {
    const changed = new Set([...beyond(zone, file), ...beyond(file, zone)].map(setOf))
    return [...changed].flatMap(set => {
      const [old, wanted] = [zone, file].map(lines => lines.filter(line => setOf(line) === set))
      if (wanted!.length === 0) return old!.map(line => `delete ${withoutTtl(line)}`)
      return [...(old!.length > 0 ? [`delete ${set}`] : []), ...wanted!.map(line => `add ${line}`)]
    })
  },
  /** Changes single records, on the condition that the SOA record is still the same, and sends the next one. */
  nsdiff(zone: readonly string[], file: readonly string[]): string[] {
    const [old, wanted] = [zone, file].map(lines => lines.find(isSoa)!.split(' '))
    const serial = Math.max(Number(old![5]) + 1, Number(wanted![5]))
    const changes = [
      ...beyond(zone, file).map(line => `delete ${withoutTtl(line)}`),
      ...beyond(file, zone).map(line => `add ${line}`),
    ]
    const isSame = `${old!.with(5, '')}` === `${wanted!.with(5, '')}` && Number(old![5]) >= Number(wanted![5])
    if (isSame && changes.length === 0) return []
    return [
      `yxrrset ${withoutTtl(old!.join(' '))}`,
      `add ${wanted!.with(5, `${serial}`).join(' ')}`,
      ...changes,
    ]
  },
}

const fresh = 'new 60 A 198.51.100.2'
const files: Record<string, (dump: string[]) => string[]> = {
  'a dump': dump => [...dump, fresh],
  'no generated record': () => [
    '@ 300 SOA ns.old.example. admin.example.com. 2026123101 1 2 3 4',
    '@ 300 NS ns.old.example.',
    '@ 300 MX 10 mail.example.',
    fresh,
  ],
  'only the addresses': dump => dump.filter(line => / (SOA|NS|A) /.test(line)),
  'other TTLs': dump => dump.map(line => line.replace(/ \d+ /, ' 900 ')),
  'its own servers': dump => [
    ...dump.filter(line => !/^(www|blog|lb|ns1\.token) \d+ (A|AAAA) /.test(line)),
    ...['www', 'blog', 'lb', 'ns1.token'].map(name => `${name} 60 A 198.51.100.3`),
  ],
  'the old delegation of a child': dump => [
    ...dump.filter(line => !/^(\S+\.)?dev /.test(line)),
    'dev 60 NS ns.old.example.',
    `dev 60 DS 1 13 2 ${'AB'.repeat(32)}`,
  ],
}

for (const [tool, plan] of Object.entries(tools)) {
  for (const [kind, fileOf] of Object.entries(files)) {
    test(`${tool} has an empty second plan for a file with ${kind}`, async () => {
      for (const hasSites of [false, true]) {
        for (const isSigned of [false, true]) {
          const server = await Server.with(hasSites ? withSites : ['own A 192.0.2.1'], {
            children,
            site: hasSites ? 'shop' : undefined,
          })
          if (isSigned) server.log = await signedLog(server.log)
          const dump = server.transfer()
          const file = fileOf(dump)
          assert.equal(await server.send(...plan(dump, file)), 'NOERROR', server.why)
          assert.deepEqual(plan(server.transfer(), file), [])
          const { zone, transferred } = builtOf(server.log, server.around)
          for (const one of isSigned ? [zone, transferred!()] : [])
            assert.deepEqual(validateZone(recordsIn(one), apex, nowS).findings, [])
        }
      }
    })
  }
}

test('adding what is there changes nothing', async () => {
  const server = await Server.with(withSites, { children })
  const { log } = server
  const lines = server.transfer().filter(line => !isSoa(line))
  const clears = lines.map(line => `delete ${setOf(line)}`)
  assert.equal(await server.send(...clears, ...lines.map(line => `add ${line}`)), 'NOERROR')
  assert.equal(server.log, log)
})

test('a site whose HTTPS record and DNSLink were deleted follows the edges, and can get them back', async () => {
  const server = await Server.with(withSites)
  const dump = server.transfer()
  await server.send('delete blog HTTPS', 'delete _dnslink.blog TXT', 'delete blog AAAA')
  const { zone, sites } = builtOf(server.log, {
    ...server.around,
    edges: [{ ipv4: '192.0.2.55', httpsPort: 443 }],
  })
  assert.deepEqual(
    linesIn(zone).filter(line => /^(_dnslink\.)?blog /.test(line)),
    ['blog 5 A 192.0.2.55'],
  )
  assert.equal(sites.get(parseName('blog.example.com')), 'blog')
  await server.send(...tools.octodns(server.transfer(), dump))
  assert.deepEqual(server.log.recordSets(), (await Server.with(withSites)).log.recordSets())
})

for (const [what, later, why] of [
  ['content', { sites: { shop: 'bafynew', blog: 'bafyblog' } }, /_dnslink.* follows the content/],
  ['edge', { edges: [{ ipv4: '192.0.2.55', httpsPort: 443 }] }, /address 192\.0\.2\.5\d of an edge/],
  ['target', { aliases: { 'lb.example.': ['203.0.113.2', '2001:db8::1'] } }, /lb has an ALIAS/],
] as const) {
  test(`a dump with an outdated ${what} is refused`, async () => {
    for (const plan of Object.values(tools)) {
      const server = await Server.with(withSites)
      const dump = server.transfer()
      server.around = { ...server.around, ...later }
      assert.equal(await server.send(...plan(server.transfer(), dump)), 'REFUSED')
      assert.match(server.why, why)
    }
  })
}

test('edges go on answering for the name servers and the child that a tool has deleted', async () => {
  const server = await Server.with([], { children, site: undefined })
  await server.send('delete ns1.token A', 'delete dev', 'delete ns1.other.dev A')
  const setsOf = (lines: string[]) => lines.map(setOf).filter(set => !set.startsWith('@'))
  assert.deepEqual(setsOf(server.shown()), [])
  assert.deepEqual(setsOf(linesIn(builtOf(server.log, server.around).zone)), [
    'dev NS',
    'ns1.other.dev A',
    'ns1.token A',
  ])
})

for (const [lines, rcode, name, types] of [
  ['delete blog A', 'NOERROR', 'blog', 'AAAA HTTPS'],
  ['delete blog A, delete blog AAAA', 'NOERROR', 'blog', ''],
  ['delete blog A 192.0.2.53', 'REFUSED', 'blog', 'A A AAAA HTTPS'],
  ['add blog 60 A 198.51.100.1', 'REFUSED', 'blog', 'A A AAAA HTTPS'],
  ['delete blog A, add blog 60 A 198.51.100.1', 'NOERROR', 'blog', 'A'],
  ['delete blog, add blog 60 CNAME a.example.', 'NOERROR', 'blog', 'CNAME'],
  ['add blog 60 CNAME a.example.', 'REFUSED', 'blog', 'A A AAAA HTTPS'],
  ['delete blog TXT', 'NOERROR', 'blog', 'A A AAAA HTTPS'],
  ['delete www', 'NOERROR', 'www', ''],
  ['add www 60 A 198.51.100.1', 'NOERROR', 'www', 'A'],
  ['add www 60 CNAME a.example.', 'NOERROR', 'www', 'CNAME'],
  ['delete @', 'NOERROR', '@', 'NS SOA'],
  ['delete @ NS, delete @ SOA', 'NOERROR', '@', 'NS A A AAAA HTTPS SOA'],
  ['delete @ RRSIG', 'REFUSED', 'own', 'A'],
  ['delete lb A', 'NOERROR', 'lb', 'AAAA'],
  ['delete lb AAAA', 'NOERROR', 'lb', 'A A'],
  ['delete lb A 192.0.2.1', 'NOERROR', 'lb', 'A AAAA'],
  ['delete lb', 'NOERROR', 'lb', ''],
  ['delete own A', 'NOERROR', 'own', ''],
  ['delete missing A', 'NOERROR', 'missing', ''],
  ['yxrrset www HTTPS, yxrrset @ NS ns1.token.example.com., delete own', 'NOERROR', 'own', ''],
  ['nxrrset www A, delete own', 'YXRRSET', 'own', 'A'],
  ['yxrrset lb A 192.0.2.1, delete own', 'NXRRSET', 'own', 'A'],
  [`add dev 60 DS 1 13 2 ${'AB'.repeat(32)}`, 'NOERROR', 'dev', 'DS DS NS'],
  [`delete dev DS, add dev 60 DS 1 13 2 ${'AB'.repeat(32)}`, 'REFUSED', 'dev', 'DS NS'],
] as const) {
  test(`"${lines.slice(0, 70)}" gets ${rcode}`, async () => {
    const server = await Server.with(withSites, { children })
    assert.equal(await server.send(...lines.split(', ')), rcode, server.why)
    assert.deepEqual(
      server
        .shown(name)
        .map(line => line.split(' ')[2])
        .sort(),
      types.split(' ').filter(Boolean).sort(),
    )
  })
}

test('deleting an address uncovers no site', async () => {
  const server = await Server.with(['www A 198.51.100.1'], {}, ['A'])
  assert.equal(await server.send('delete www A'), 'NOERROR')
  assert.deepEqual(server.shown('www'), [])
})

test('a key for TXT records answers challenges, and cannot change a site', async () => {
  const server = await Server.with(withSites, {}, ['TXT'])
  server.log = await signedLog(server.log)
  const name = '_acme-challenge.apps'
  assert.equal(await server.send(`delete ${name} TXT`), 'NOERROR')
  assert.equal(await server.send(`add ${name} 60 TXT "token"`), 'NOERROR')
  assert.deepEqual(dataAt(server.log, name, 'TXT'), ['"token"'])
  assert.equal(await server.send(`delete ${name} TXT "token"`), 'NOERROR')
  assert.deepEqual(server.shown(name), [`${name} 1 TXT "no challenge"`])
  assert.equal(await server.send('delete www'), 'REFUSED')
})

test('the serial becomes the one that was sent, and an earlier one is ignored', async () => {
  const server = await Server.with([])
  const soa = () => server.shown('@').find(isSoa)!.split(' ')
  const send = (serial: number) =>
    server.send(`add ${soa().with(5, `${serial}`).join(' ')}`, `add n${serial} 60 TXT "a"`)
  const serials: string[] = []
  for (const serial of [2_000_000_000, 2_000_000_001, 5, 4_000_000_000, 3]) {
    await send(serial)
    serials.push(soa()[5]!)
  }
  assert.deepEqual(serials, ['2000000000', '2000000001', '2000000002', '4000000000', '3'])
})

test('a record keeps its health check and its backup through an update that repeats it', async () => {
  const server = await Server.with([])
  const entries = [
    { ttlS: 60, data: '198.51.100.1', check: 'tcp:80' },
    { ttlS: 60, data: '198.51.100.2', isBackup: true },
  ] as const
  server.log = await edited(server.log, draft => draft.replace({ name: 'app', type: 'A', entries }))
  await server.send('delete app A', 'add app 60 A 198.51.100.1')
  assert.deepEqual(server.log.entriesOf('app', 'A'), entries)
})

test('a key for addresses cannot take the addresses from a SITE record', async () => {
  const server = await Server.with(withSites, {}, ['A', 'AAAA'])
  const { log } = server
  for (const line of ['delete blog A', 'delete blog AAAA', 'delete blog HTTPS'])
    assert.equal(await server.send(line), 'REFUSED', line)
  assert.equal(server.log, log)
})

test('a limited key that has transferred the zone still changes its own names', async () => {
  const server = await Server.with(withSites, {}, ['A', 'AAAA', 'TXT'])
  server.log = await signedLog(server.log)
  server.transfer()
  assert.equal(await server.send('delete www A', 'delete www AAAA', 'add www 60 A 198.51.100.1'), 'NOERROR')
  assert.deepEqual(server.shown('www'), ['www 60 A 198.51.100.1'])
  assert.equal(await server.send('delete _acme-challenge.apps TXT'), 'NOERROR', server.why)
})

test('a deletion reaches records that transfers do not show', async () => {
  const server = await Server.with(['dev NS ns.old.example.', 'new ALIAS unknown.example.', 'new TXT a'], {
    children,
  })
  assert.equal(await server.send('delete dev NS ns.old.example.', 'delete new'), 'NOERROR', server.why)
  assert.deepEqual(
    server.log.recordSets().map(({ type }) => type),
    ['SOA'],
  )
})

test('a sender with EDNS is told the reason of a refusal', async () => {
  const server = await Server.with(withSites)
  const optionsOf = async () => {
    assert.equal(await server.send('delete blog A 192.0.2.53'), 'REFUSED')
    const edns = ednsOf(decodeMessage(server.response).additionals)
    return typeof edns === 'object'
      ? edns.options.map(({ code, bytes }) => [code, Buffer.from(bytes).toString()])
      : edns
  }
  assert.equal(await optionsOf(), undefined)
  server.additionals = [
    optRecord({ udpBytesMax: 512, version: 0, dnssecOk: false, rcodeHigh: 0, options: [] }),
  ]
  assert.deepEqual(await optionsOf(), [[15, `\0\0${server.why}`]])
})
