import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createSignedWorld,
  rootServer,
  type SignedWorld,
  worldAt,
} from '../../resolver/dnssec/testing-signed-internet.ts'
import { parseType, rcodeText, types } from '../../resolver/wire/codes.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { foldCase, parseName, rootName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { coveredBy } from '../../resolver/zone/rrset.ts'
import { nsec3Link, nsec3ProvesWildcard } from './nsec3-proof.ts'
import type { Upstream } from './query-zone-servers.ts'
import { readAnswers } from './read-zone-answer.ts'
import type { RecursorOptions, Resolution } from './recursor.ts'
import { createTestClock, testRecursor } from './testing-recursor.ts'

function setUp(options: Partial<RecursorOptions> = {}) {
  const world = createSignedWorld()
  const clock = createTestClock(worldAt)
  const recursor = testRecursor([rootServer], question => world.answer(question), clock, {
    anchors: world.anchors,
    ...options,
  })
  const ask = (question: string, more = {}): Promise<Resolution> => {
    const [name, type] = question.split(' ') as [string, string]
    return recursor.resolve(parseName(name), parseType(type)!, more)
  }
  return { world, clock, recursor, ask }
}

/** Returns a line such as `secure NOERROR 192.0.2.80`. */
function shown({ security, rcode, answers, reason }: Resolution): string {
  const data = answers.flatMap(set => set.data.map(one => dataText(one, set.type)))
  const why = rcode === 2 ? [`(${reason?.code})`] : []
  return [security, rcodeText(rcode), ...data, ...why].join(' ')
}

/** Changes the answers for one name from now on. */
function change(
  world: SignedWorld,
  name: string,
  changed: (message: Message, type: number) => Message,
): void {
  const honest = world.answer
  world.answer = question => {
    const message = honest(question)
    return message && foldCase(question.name) === parseName(name) ? changed(message, question.type) : message
  }
}

function forged(name: string): ResourceRecord {
  const data = { kind: 'address', bytes: Uint8Array.of(6, 6, 6, 6) } as const
  return { name: parseName(name), type: types.A, class: 1, ttlS: 3600, data }
}

describe('answers and their validation', () => {
  const { ask } = setUp()
  const rows: [question: string, expected: string][] = [
    ['www.signed.test A', 'secure NOERROR 192.0.2.80'],
    ['WWW.Signed.TEST A', 'secure NOERROR 192.0.2.80'],
    ['www.signed.test AAAA', 'secure NOERROR'],
    ['nothing.signed.test A', 'secure NXDOMAIN'],
    ['empty.signed.test A', 'secure NOERROR'],
    ['x.wild.signed.test TXT', 'secure NOERROR "a wildcard"'],
    ['x.wild.signed.test A', 'secure NOERROR'],
    ['alias.signed.test A', 'secure NOERROR www.signed.test. 192.0.2.80'],
    ['far.signed.test A', 'secure NOERROR www.third.test. 192.0.2.80'],
    ['out.signed.test A', 'insecure NOERROR www.plain.test. 192.0.2.80'],
    ['www.tree.signed.test A', 'secure NOERROR target.signed.test. www.target.signed.test. 192.0.2.6'],
    ['www.tree.signed.test DNAME', 'secure NOERROR target.signed.test. www.target.signed.test.'],
    ['loop1.signed.test A', 'bogus SERVFAIL (24)'],
    ['signed.test DS', 'secure NOERROR'],
    ['signed.test DNSKEY', 'secure NOERROR'],
    ['signed.test NS', 'secure NOERROR ns.signed.test.'],
    ['www.third.test A', 'secure NOERROR 192.0.2.80'],
    ['www.third.test AAAA', 'secure NOERROR'],
    ['nothing.third.test A', 'secure NXDOMAIN'],
    ['empty.third.test A', 'secure NOERROR'],
    ['x.wild.third.test TXT', 'secure NOERROR "a wildcard"'],
    ['x.wild.third.test A', 'secure NOERROR'],
    ['www.plain.test A', 'insecure NOERROR 192.0.2.80'],
    ['nothing.plain.test A', 'insecure NXDOMAIN'],
    ['plain.test DS', 'secure NOERROR'],
    ['www.forged.test A', 'bogus SERVFAIL (6)'],
    ['www.expired.test A', 'bogus SERVFAIL (7)'],
    ['nothing.expired.test A', 'bogus SERVFAIL (7)'],
    ['www.early.test A', 'bogus SERVFAIL (8)'],
    ['www.wrongds.test A', 'bogus SERVFAIL (9)'],
    ['www.signed.test RRSIG', 'insecure NOERROR'],
    ['nothing. A', 'secure NXDOMAIN'],
    ['. NS', 'secure NOERROR ns.'],
  ]
  for (const [question, expected] of rows) {
    test(question, async () => {
      const text = shown(await ask(question))
      assert.ok(text.startsWith(expected), text)
    })
  }
})

describe('trust', () => {
  test('stripped signatures do not make a signed zone insecure', async () => {
    const { world, clock } = setUp()
    const unsigned = [46, 47, 50, 43]
    const strip = (question: Parameters<typeof world.answer>[0]) => {
      const message = world.answer(question)
      const without = (records: NonNullable<typeof message>['answers']) =>
        records.filter(({ type }) => !unsigned.includes(type))
      return (
        message && {
          ...message,
          answers: without(message.answers),
          authorities: without(message.authorities),
        }
      )
    }
    const recursor = testRecursor([rootServer], strip, clock, { anchors: world.anchors })
    for (const name of ['www.signed.test', 'nothing.signed.test', 'www.plain.test'])
      assert.match(shown(await recursor.resolve(parseName(name), 1)), /^bogus SERVFAIL/, name)
  })
  test('a negative trust anchor accepts a broken zone', async () => {
    const { ask } = setUp({ negativeAnchors: [parseName('forged.test')] })
    assert.equal(shown(await ask('www.forged.test A')), 'insecure NOERROR 6.6.6.6')
    assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
  })
  test('a negative trust anchor may be a name inside a zone', async () => {
    const { ask } = setUp({ negativeAnchors: [parseName('www.forged.test')] })
    assert.equal(shown(await ask('www.forged.test A')), 'insecure NOERROR 6.6.6.6')
  })
  test('a client can switch validation off for its question', async () => {
    const { ask } = setUp()
    const checksDisabled = { checksDisabled: true }
    assert.equal(shown(await ask('www.forged.test A', checksDisabled)), 'bogus NOERROR 6.6.6.6')
    assert.match(shown(await ask('www.forged.test A')), /^bogus SERVFAIL/)
  })
})

test('the keys of a zone are looked up while its server is asked for the name', async () => {
  const { ask, world } = setUp()
  const honest = world.answer
  const keys = Promise.withResolvers<void>()
  world.answer = question => {
    const isName = /^.www/i.test(question.name) && question.type === types.A
    if (/^.signed/i.test(question.name) && question.type === types.DNSKEY) keys.resolve()
    return isName ? (keys.promise.then(() => honest(question)) as never) : honest(question)
  }
  assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
})

describe('the cache', () => {
  test('clients share one look-up, and later ones need none', async () => {
    const { ask, world } = setUp()
    await Promise.all(Array.from({ length: 20 }, () => ask('www.signed.test A')))
    const asked = world.log.filter(line => /^www.signed.test 1$/i.test(line))
    assert.equal(asked.length, 1, asked.join('\n'))
    const before = world.log.length
    assert.ok((await ask('www.signed.test A')).isCached)
    assert.equal(world.log.length, before)
  })
  test('an expired answer is used when no server answers, for 30 s', async () => {
    const { ask, world, clock } = setUp()
    await ask('www.signed.test A')
    clock.advance(301_000)
    for (const server of [rootServer, '192.0.2.1', '203.0.113.1']) world.silent.add(server)
    const { isStale, ttlS, answers, reason } = await ask('www.signed.test A')
    assert.deepEqual([isStale, ttlS, answers[0]!.ttlS, reason!.code], [true, 30, 30, 3])
    clock.advance(2 * 86_400_000)
    assert.equal((await ask('www.signed.test A')).rcode, 2)
  })
  test('a bogus answer does not replace an expired one', async () => {
    const { ask, world, clock } = setUp()
    await ask('www.signed.test A')
    clock.advance(301_000)
    change(world, 'www.signed.test', message => ({ ...message, answers: [forged('www.signed.test')] }))
    for (let round = 0; round < 3; round++) {
      assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
      clock.advance(3000)
    }
  })
  test('an alias brings no address along for a name that has other servers', async () => {
    const own = parseName('www.plain.test')
    const { ask, world } = setUp({ isSameUpstream: (one, other) => one !== own && other !== own })
    change(world, 'alias.plain.test', message => {
      return { ...message, answers: message.answers.with(-1, forged('www.plain.test')) }
    })
    assert.equal(shown(await ask('alias.plain.test A')), 'insecure NOERROR www.plain.test. 192.0.2.80')
  })
  test('a bug fails one lookup, and the next one starts afresh', async () => {
    let count = 0
    const upstream = async () => {
      if (++count === 1) throw new Error('a bug')
      return 'no answer'
    }
    const { ask } = setUp({ upstream })
    await assert.rejects(ask('www.plain.test A'), { message: 'a bug' })
    assert.equal(shown(await ask('www.plain.test A')), 'bogus SERVFAIL (22)')
  })
  test('a failure is not repeated for five seconds', async () => {
    const { ask, world, clock } = setUp()
    world.silent.add(rootServer)
    assert.equal((await ask('www.signed.test A')).rcode, 2)
    world.silent.clear()
    assert.equal((await ask('www.signed.test A')).rcode, 2)
    clock.advance(5_001)
    assert.equal((await ask('www.signed.test A')).rcode, 0)
  })
})

test('one proof denies all names that it covers, but none that exist', async () => {
  const { ask, world } = setUp()
  for (const name of ['nothing', 'zzz', 'a', 'x.target']) await ask(`${name}.signed.test A`)
  const before = world.log.length
  for (const name of ['nothinh', 'zz', 'aa', 'b.aa', 'y.target'])
    assert.equal(shown(await ask(`${name}.signed.test A`)), 'secure NXDOMAIN', name)
  assert.equal(world.log.length, before, world.log.slice(before).join('\n'))
  assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
  assert.equal(shown(await ask('x.wild.signed.test TXT')), 'secure NOERROR "a wildcard"')
  assert.equal(shown(await ask('empty.signed.test A')), 'secure NOERROR')
  assert.match(shown(await ask('x.tree.signed.test A')), /^secure NXDOMAIN target/)
})

describe('servers that fail or lie', () => {
  for (const type of ['SOA', 'DNSKEY', 'DS'] as const) {
    test(`other servers are asked if some give an invalid ${type}`, async () => {
      const { world, clock } = setUp()
      const liars = ['198.51.100.2', '198.51.100.3']
      let lies = 0
      const answer = (question: Parameters<typeof world.answer>[0]) => {
        const isLiar = liars.includes(question.server)
        const message = world.answer(isLiar ? { ...question, server: rootServer } : question)
        const isCovered = ({ data, type: own }: ResourceRecord) =>
          own === types.RRSIG && coveredBy(data) === types[type]
        if (message === undefined || !isLiar) return message
        if ([...message.answers, ...message.authorities].some(isCovered)) lies++
        const without = (records: readonly ResourceRecord[]) => records.filter(record => !isCovered(record))
        return { ...message, answers: without(message.answers), authorities: without(message.authorities) }
      }
      for (const roots of [
        [rootServer, ...liars],
        [...liars, rootServer],
        [liars[0]!, rootServer, liars[1]!],
      ]) {
        const recursor = testRecursor(roots, answer, clock, { anchors: world.anchors })
        for (const name of ['.', 'test'])
          assert.match(shown(await recursor.resolve(parseName(name), types.SOA)), /^secure NOERROR/)
      }
      assert.ok(lies > 0)
    })
  }
  test('a server that omits EDNS does not make its signed zone insecure', async () => {
    const { ask, world } = setUp()
    const honest = world.answer
    world.answer = question => {
      const message = honest(question)
      const answers = message?.answers.filter(({ type }) => type !== types.RRSIG) ?? []
      return question.server === '203.0.113.1' ? { ...message!, answers, additionals: [] } : message
    }
    assert.match(shown(await ask('www.signed.test A')), /^bogus SERVFAIL/)
  })
  test('an invalid signature beside that of a wildcard does not choose the proof', async () => {
    const { ask, world } = setUp()
    const from = (name: string, type: number) =>
      world.answer({ server: '203.0.113.2', name: parseName(name), type })!
    const name = parseName('x.sites.third.test')
    const [address, signature] = from('x.sites.third.test', types.A).answers
    const ofRoot = {
      ...signature!,
      data: { kind: 'raw', bytes: dataOctets(signature!.data).with(3, 0) } as const,
    }
    // This record proves that the zone has no name `test`, which is outside it.
    const covers = (record: ResourceRecord) =>
      nsec3ProvesWildcard([nsec3Link({ name: record.name, data: [record.data] })!], name, rootName) ===
      'proved'
    const proofs = Array.from({ length: 60 }, (_, i) => from(`n${i}.third.test`, types.A).authorities).flat()
    const outside = proofs.find(record => record.type === types.NSEC3 && covers(record))!
    const authorities = proofs.filter(record => record.name === outside.name).slice(0, 2)
    change(world, 'x.sites.third.test', message => ({
      ...message,
      answers: [address!, signature!, ofRoot],
      authorities,
    }))
    assert.equal(shown(await ask('x.sites.third.test A')), 'bogus SERVFAIL (12)')
  })
  test('all sets beside a DNAME are validated', async () => {
    const { ask, world } = setUp()
    await ask('www.signed.test A')
    const question = { server: '203.0.113.1', name: parseName('tree.signed.test') }
    const { answers } = world.answer({ ...question, type: types.DNAME })!
    change(world, 'tree.signed.test', message => ({
      ...message,
      answers: [...answers, forged('tree.signed.test')],
    }))
    assert.equal(shown(await ask('tree.signed.test ANY')), 'bogus SERVFAIL (10)')
  })
  test('a server of a zone above a trust anchor cannot answer for it', async () => {
    const world = createSignedWorld()
    const zone = parseName('signed.test')
    const { answers } = world.answer({ server: '192.0.2.1', name: zone, type: types.DS })!
    const anchors = [{ zone, ds: dataOctets(answers[0]!.data) }]
    change(world, 'www.signed.test', message => ({ ...message, answers: [forged('www.signed.test')] }))
    const upstream: Upstream = async (name, type) => {
      const message = world.answer({ server: '203.0.113.1', name, type })!
      return { answers: readAnswers(message, parseName('test'), name, type, false), server: 'a liar' }
    }
    const { ask } = setUp({ anchors, upstream })
    assert.equal(shown(await ask('leaf.empty.signed.test A')), 'secure NOERROR 192.0.2.5')
    assert.match(shown(await ask('www.signed.test A')), /^bogus SERVFAIL/)
  })
  test('a forged alias in place of DS breaks a zone for seconds only', async () => {
    const { ask, world, clock } = setUp()
    const honest = world.answer
    const data = { kind: 'host', host: parseName('portal.example') } as const
    const alias = { ...forged('signed.test'), type: types.CNAME, data }
    change(world, 'signed.test', (message, type) => {
      if (type === types.DS) return { ...message, answers: [alias] }
      return { ...message, authorities: message.authorities.filter(record => record.type === types.NS) }
    })
    assert.match(shown(await ask('www.signed.test A')), /^bogus SERVFAIL/)
    world.answer = honest
    clock.advance(5001)
    assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
  })
  test('NXDOMAIN for a name with names below it becomes an empty answer', async () => {
    const { ask, world } = setUp()
    const honest = world.answer
    world.answer = question => {
      const message = honest(question)
      return /^.empty/.test(question.name) ? { ...message!, flags: message!.flags | 3 } : message
    }
    assert.equal(shown(await ask('empty.signed.test A')), 'secure NOERROR')
  })
  test('a flood of random names below a silent server leaves room for others', async () => {
    const { ask, world, recursor } = setUp()
    const refusal = (name: string) => recursor.refusal(parseName(name), types.A, '')?.rcode
    await ask('www.plain.test A')
    assert.equal(refusal('flood.plain.test'), undefined)
    const silent = Promise.withResolvers<undefined>()
    const honest = world.answer
    world.answer = question => (/flood/.test(question.name) ? (silent.promise as never) : honest(question))
    const flood = Array.from({ length: 3000 }, (_, i) => ask(`flood${i}.plain.test A`))
    assert.equal(refusal('another.plain.test'), 2)
    assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
    flood.push(ask('flood.plain.test A'))
    const names = ['another.plain.test', 'flood1.plain.test', 'www.plain.test', 'www.signed.test']
    assert.deepEqual(names.map(refusal), [2, undefined, undefined, undefined])
    assert.match(shown(await ask('another.plain.test A', { client: '10.0.0.2' })), /NXDOMAIN/)
    silent.resolve(undefined)
    assert.ok((await Promise.all(flood)).every(({ rcode }) => rcode === 2))
    assert.equal(refusal('later.plain.test'), undefined)
  })
})
