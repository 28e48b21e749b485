import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createSignedWorld, rootServer, worldAt } from '../../resolver/dnssec/testing-signed-internet.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { createTestClock, testRecursor } from './testing-recursor.ts'
import { resolveDespiteClock } from './time-servers.ts'

const dayMs = 86_400_000
const server = parseName('2.pool.ntp.org')

/** The time server is an alias of `target`. */
async function ask(clockErrorMs: number, target: string, type: number = types.A, name = server) {
  const world = createSignedWorld()
  const clock = createTestClock(worldAt + clockErrorMs)
  const recursor = testRecursor([rootServer], world.answer, clock, { anchors: world.anchors })
  const resolve: typeof recursor.resolve = (asked, ...rest) =>
    recursor.resolve(asked === server ? parseName(target) : asked, ...rest)
  const { rcode, security, answers, authorities } = await resolveDespiteClock({ resolve }, name, type)
  assert.notEqual(security, 'secure')
  const sets = [...answers, ...authorities]
  return [rcode, ...sets.map(set => `${nameText(set.name)} ${dataText(set.data[0]!, set.type)}`)]
}

for (const days of [-400, 400]) {
  test(`with a clock that is ${days} days off, a time server has addresses, and no other record passes`, async () => {
    const [errorMs, target] = [days * dayMs, 'alias.signed.test']
    assert.deepEqual(await ask(errorMs, target), [rcodes.NOERROR, '2.pool.ntp.org. 192.0.2.80'])
    assert.deepEqual(await ask(errorMs, target, types.AAAA), [rcodes.NOERROR])
    assert.deepEqual(await ask(errorMs, target, types.TXT), [rcodes.SERVFAIL])
    assert.deepEqual(await ask(errorMs, target, types.A, parseName(target)), [rcodes.SERVFAIL])
  })
}

test('with a right clock, a forged or expired answer for a time server fails', async () => {
  for (const target of ['www.forged.test', 'www.expired.test'])
    assert.deepEqual(await ask(0, target), [rcodes.SERVFAIL])
})

test("if the dates of a forwarder's certificate are wrong, a time server is found without it", async () => {
  const rows: [hasWrongDates: boolean, name: string, rcode: number][] = [
    [true, 'time.apple.com', rcodes.NOERROR],
    [true, 'www.apple.com', rcodes.SERVFAIL],
    [false, 'time.apple.com', rcodes.SERVFAIL],
  ]
  for (const [hasWrongDates, name, expected] of rows) {
    const recursor = testRecursor([], () => undefined, createTestClock(worldAt), {
      upstream: async () => 'fails',
    })
    const sources = {
      resolve: recursor.resolve.bind(recursor),
      hasWrongDates: () => hasWrongDates,
      lookUp: async () => ['192.0.2.123', '2001:db8::123'],
    }
    const { rcode, answers } = await resolveDespiteClock(sources, parseName(name), types.A)
    assert.equal(rcode, expected)
    assert.equal(answers.flatMap(set => set.data).length, expected === rcodes.NOERROR ? 1 : 0)
  }
})
