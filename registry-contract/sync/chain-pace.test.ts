import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChainPace } from './chain-pace.ts'

const start = 1_800_000_000_000

/** Returns a function that reads, at a second of the monotonic clock, the block that was mined at another. */
function follow(blockMs: number | undefined, clockErrorS = 0) {
  const pace = new ChainPace(blockMs)
  return (second: number, minedS: number, number = minedS, isEmpty?: true) => {
    const askedAt = 1000 * second
    const date = start + askedAt + 1000 * clockErrorS
    pace.note(
      { number, minedAt: start + 1000 * minedS, ...(isEmpty && { isEmpty }) },
      { askedAt, answeredAt: askedAt + 100, date },
    )
    return pace.pace()
  }
}

test('one read shows that an endpoint has frozen since the last, and the next that it works again', () => {
  const read = follow(2000)
  assert.deepEqual(
    [read(0, 0), read(100, 80), read(120, 80), read(141, 80), read(160, 160)],
    ['fresh', 'late', 'late', 'stalled', 'fresh'],
  )
})

test('after a start, a second read confirms an old block', () => {
  const read = follow(2000)
  assert.deepEqual([read(1000, 0), read(1002, 0), read(1020, 0)], ['fresh', 'fresh', 'stalled'])
})

for (const clockErrorS of [-3600, 3600])
  test(`a clock that is wrong by ${clockErrorS} s neither invents nor hides a fault`, () => {
    const read = follow(2000, clockErrorS)
    for (let second = 0; second <= 86_400; second += 240) assert.equal(read(second, second), 'fresh')
    assert.equal(read(86_461, 86_400), 'stalled')
  })

test('an endpoint that falls behind slowly is noticed, but not a monotonic clock that drifts', () => {
  const [slow, drifting] = [follow(2000), follow(2000, 3600)]
  for (let second = 0; second < 200; second += 20) slow(second, second / 2)
  assert.equal(slow(200, 100), 'stalled')
  for (let second = 0; second < 30 * 86_400; second += 240)
    assert.equal(drifting(second * 1.0005, second), 'fresh')
})

test('Ethereum may skip slots', () => {
  const read = follow(12_000)
  assert.deepEqual(
    [read(4, 0), read(28, 0), read(100, 0), read(125, 0)],
    ['fresh', 'fresh', 'late', 'stalled'],
  )
})

test('an unknown chain has a block time after five empty blocks, or a hundred at one interval', () => {
  for (const [count, isEmpty, expected] of [
    [4, true, 'fresh'],
    [5, true, 'stalled'],
    [50, undefined, 'fresh'],
    [100, undefined, 'stalled'],
  ] as const) {
    const read = follow(undefined)
    for (let number = 0; number <= count; number++) read(2 * number, 2 * number, number, isEmpty)
    assert.equal(read(2 * count + 61, 2 * count, count, isEmpty), expected, `${count} blocks`)
  }
})

test('a busy chain that mines on demand may fall silent', () => {
  const read = follow(undefined)
  let second = 0
  for (let number = 0; number < 1000; number++)
    read((second += [1, 7, 2, 20, 3][number % 5]!), second, number)
  assert.equal(read(second + 3600, second, 999), 'fresh')
})

test('one block from the future does not make the following ones look old', () => {
  const read = follow(2000)
  read(0, 0)
  read(2, 86_400)
  for (let second = 4; second < 200; second += 2) assert.equal(read(second, second), 'fresh')
  assert.equal(read(300, 198), 'stalled')
})
