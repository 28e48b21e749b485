// Test fixture: visitors who read and change pages through one thread of a small cache, and check every response.

import assert from 'node:assert/strict'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { proxyCache } from '../pipeline/proxy-cache.ts'
import { type OriginMemory, OriginState } from '../proxy/origin-state.ts'
import { cacheable, clientOf, respond, startedAt, stream, testOptions } from './testing-cache.ts'

export interface Visits {
  readonly memory: OriginMemory
  /** For each page: its version at the origin, the last one whose change was confirmed, and its fetches. */
  readonly pages: readonly Int32Array[]
  readonly seed: number
  readonly requests: number
  readonly changesPercent: number
}

export const [versionAt, confirmedAt, fetchesAt] = [0, 1, 2]
/** No waiting request ever gives up, so a lost wake-up stops the test. */
export const stoppedClock = { now: () => startedAt, after: () => () => {} }

const textOf = (page: number, version: number): string =>
  `${version} of ${page},`.repeat(1 + ((page * 131 + version * 17) % 900))

export async function visit({ memory, pages, seed, requests, changesPercent }: Visits): Promise<void> {
  const shared = new OriginState(memory, stoppedClock).of('shop', '')
  const step = proxyCache({
    ...testOptions,
    ...stoppedClock,
    ...shared,
    meter: createMeter(),
    onBug: assert.ifError,
  })
  const { get, send } = clientOf(step, stoppedClock.now, ({ method, target }) => {
    if (method === 'POST') return respond('')
    const page = Number(target.slice(1))
    const text = textOf(page, Atomics.load(pages[page]!, versionAt))
    Atomics.add(pages[page]!, fetchesAt, 1)
    const body = stream(text.slice(0, 3000), text.slice(3000))
    return { ...cacheable(text), body, sizeBytes: page % 3 === 0 ? undefined : text.length }
  })
  const random = seededRandom(seed)
  for (let i = 0; i < requests; i++) {
    const page =
      changesPercent === 0 ? i % pages.length : integerBelow(random, 1 + integerBelow(random, pages.length))
    if (integerBelow(random, 100) < changesPercent) {
      const version = Atomics.add(pages[page]!, versionAt, 1) + 1
      await send(`/${page}`, { method: 'POST' })
      Atomics.store(pages[page]!, confirmedAt, version)
    }
    const confirmed = Atomics.load(pages[page]!, confirmedAt)
    const { text } = await get(`/${page}`)
    const version = Number.parseInt(text, 10)
    assert(version >= confirmed, `version ${version} of page ${page} after ${confirmed}`)
    assert.equal(text, textOf(page, version))
  }
}
