import assert from 'node:assert/strict'
import { test } from 'node:test'
import { privateResponsesMin } from './private-paths.ts'
import { cacheable, createTestCache, respond } from './testing-cache.ts'

function cacheWith(privateStatus: number) {
  const { get, forwarded } = createTestCache(({ target }) =>
    target.includes('public')
      ? cacheable('public')
      : { ...respond('private', ['Cache-Control', 'no-store']), status: privateStatus },
  )
  return {
    async visitPrivately() {
      for (let i = 0; i < privateResponsesMin; i++) await get(`/api/items/${forwarded.length}`)
    },
    /** Returns how many of five concurrent requests reach the origin. */
    async burst(path: string) {
      const before = forwarded.length
      await Promise.all(Array.from({ length: 5 }, () => get(path)))
      return forwarded.length - before
    },
  }
}

test('requests below a private path wait for nobody, until a response there can be stored', async () => {
  const { visitPrivately, burst } = cacheWith(200)
  await visitPrivately()
  assert.equal(await burst('/media/public'), 1)
  assert.equal(await burst('/api/public/1'), 5)
  assert.equal(await burst('/api/public/1'), 0)
  for (let i = 0; i < 300; i++) await burst(`/invented-${i}`)
  await visitPrivately()
  assert.equal(await burst('/api/public/2'), 1)
})

test('errors, which any visitor can cause, make no path private', async () => {
  const { visitPrivately, burst } = cacheWith(404)
  await visitPrivately()
  assert.equal(await burst('/api/public'), 1)
})
