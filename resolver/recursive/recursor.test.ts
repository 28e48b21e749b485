import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseType, rcodeText, types } from '../wire/codes.ts'
import { parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { coveredBy } from '../zone/rrset.ts'
import type { RecursorOptions, Resolution } from './recursor.ts'
import { createTestClock, testRecursor } from './testing-recursor.ts'
import { createSignedWorld, rootServer, worldAt } from './testing-signed-internet.ts'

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
  test('an error of the program ends one look-up, and the next one begins anew', async () => {
    let count = 0
    const upstreamFor = () => async () => {
      if (++count === 1) throw new Error('a bug')
      return 'no answer'
    }
    const { ask, recursor } = setUp({ upstreamFor })
    await assert.rejects(ask('www.plain.test A'), { message: 'a bug' })
    assert.equal(recursor.running(), 0)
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
    const refusal = (name: string) => recursor.refusal(parseName(name), types.A)?.rcode
    await ask('www.plain.test A')
    assert.equal(refusal('flood.plain.test'), undefined)
    const silent = Promise.withResolvers<undefined>()
    const honest = world.answer
    world.answer = question => (/flood/.test(question.name) ? (silent.promise as never) : honest(question))
    const flood = Array.from({ length: 3000 }, (_, i) => ask(`flood${i}.plain.test A`))
    assert.equal(shown(await ask('www.signed.test A')), 'secure NOERROR 192.0.2.80')
    const names = ['another.plain.test', 'flood1.plain.test', 'www.plain.test', 'www.signed.test']
    assert.deepEqual(names.map(refusal), [2, undefined, undefined, undefined])
    silent.resolve(undefined)
    assert.ok((await Promise.all(flood)).every(({ rcode }) => rcode === 2))
    assert.equal(refusal('another.plain.test'), undefined)
  })
})
