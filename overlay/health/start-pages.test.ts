import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StartPages, worksAt } from './start-pages.ts'

test("an edge leaves a site for an error that is its own, and not for the site's", async () => {
  const rows = [
    { errors: 0, here: false, elsewhere: true, failing: [], requests: 0 },
    { errors: 9, here: true, elsewhere: true, failing: [], requests: 1 },
    { errors: 9, here: false, elsewhere: false, failing: [], requests: 1 },
    { errors: 9, here: false, elsewhere: true, failing: ['shop'], requests: 4 },
  ]
  for (const row of rows) {
    let [now, requests] = [0, 0]
    const pages = new StartPages({
      async worksHere() {
        requests++
        return row.here
      },
      worksElsewhere: async () => row.elsewhere,
      now: () => now,
    })
    for (; now < 50_000; now += 10_000) {
      pages.add('shop', 10, row.errors)
      await pages.turn()
    }
    assert.deepEqual([pages.failing(), requests], [row.failing, row.requests])
    row.here = true
    await pages.turn()
    assert.deepEqual(pages.failing(), [])
  }
})

test('among strangers, a majority must say that a start page works', async () => {
  const rows: [answers: string, inTeam: boolean, amongStrangers: boolean][] = [
    ['', false, false],
    ['+', true, true],
    ['-+', true, false],
    ['+++---', true, false],
    ['-+-+++', true, true],
  ]
  for (const [answers, ...expected] of rows) {
    const found = [true, false].map(isPrivate => worksAt([...answers], isPrivate, async one => one === '+'))
    assert.deepEqual(await Promise.all(found), expected, answers)
  }
})
