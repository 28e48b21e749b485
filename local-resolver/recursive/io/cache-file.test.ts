import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { type StoredAnswer, ValidatedAnswers } from '../validated-answer-cache.ts'
import { fingerprintOf, loadCache, saveCache } from './cache-file.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-cache-'))
after(() => rm(folder, { recursive: true }))
const file = join(folder, 'cache')
const own = fingerprintOf(['a root'])

function answer(octet: number): StoredAnswer {
  const name = parseName('www.example')
  const data = [{ kind: 'address', bytes: Uint8Array.of(192, 0, 2, octet) } as const]
  return {
    kind: 'answer',
    authorities: [],
    zone: parseName('example'),
    security: 'insecure',
    source: 'a server',
    sets: [{ name, type: 1, ttlS: 300, data, signatures: [] }],
    reason: { code: 27, text: 'too many iterations' },
    storedAt: realClock.now(),
    endsAt: realClock.now() + 300_000,
  }
}

test('the cache is the same after a restart, and ignored with other anchors or when damaged', async () => {
  const store = new ValidatedAnswers(1 << 20, [1, 2])
  for (let i = 1; i <= 3; i++) store.set(parseName(`n${i}.example`), 1, answer(i))
  await saveCache(file, store, own)
  const load = async (fingerprint = own) => {
    const next = new ValidatedAnswers(1 << 20, [1, 2])
    return {
      count: await loadCache(file, next, fingerprint),
      get: (name: string) => next.get(parseName(name), 1),
    }
  }
  const loaded = await load()
  assert.equal(loaded.count, 3)
  const { endsAt, storedAt, ...rest } = loaded.get('n2.example')!
  const { endsAt: _, storedAt: __, ...expected } = answer(2)
  assert.deepEqual(rest, expected)
  assert.ok(Math.abs(endsAt - storedAt - 300_000) < 1)
  assert.equal((await load(fingerprintOf(['another root']))).count, 0)
  const bytes = await readFile(file)
  await writeFile(file, bytes.subarray(0, -20))
  assert.equal((await load()).count, 2)
  await writeFile(file, 'something else')
  assert.equal((await load()).count, 0)
  await rm(file)
  assert.equal((await load()).count, 0)
})

test('a file in the released format is read', async () => {
  const key = '0006' + '0001' + '03777777'
  const message = '000000000001000100000000' + '0000000000' + '0377777700' + '000100010000012c0004c0000207'
  const times = Buffer.alloc(16)
  times.writeDoubleBE(Date.now() + 300_000, times.writeDoubleBE(Date.now()))
  const facts = `${times.toString('hex')}01001b0161026262`
  const entry = Buffer.from(`${key}00000024${message}${facts}`, 'hex')
  await writeFile(file, Buffer.concat([Buffer.from('inxt resolver cache 1\n'), own, entry]))
  const store = new ValidatedAnswers(1 << 20, [1, 2])
  assert.equal(await loadCache(file, store, own), 1)
  const { sets, security, reason, source, endsAt } = store.get(parseName('www'), 1)!
  assert.deepEqual([sets[0]!.data, security], [answer(7).sets[0]!.data, 'insecure'])
  assert.deepEqual([reason, source], [{ code: 27, text: 'a' }, 'bb'])
  assert.ok(endsAt > realClock.now() && endsAt < realClock.now() + 301_000)
})
