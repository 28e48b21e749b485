import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Fault } from '../../../base/fault.ts'
import type { SmokeTarget } from '../../../client/smoke-test/smoke-test.ts'
import { EdgePages } from './compare-pages.ts'
import { switchRelease } from './switch-release.ts'

interface Moment {
  readonly host: string
  readonly isHttps: boolean
  readonly isNew: boolean
  readonly restarts: number
  /** Time since the last restart. */
  readonly upMs: number
}

/** Returns the selected releases in order, and the error or the warnings. A request takes 100 ms. */
async function upgrade(statusAt: (moment: Moment) => number | null, { sites = 3, isConverted = false } = {}) {
  let [now, startedAt, restarts] = [0, 0, 0]
  const selected: string[] = []
  const warnings: string[] = []
  const pause = async (ms: number): Promise<void> => void (now += ms)
  const after = (ms: number, action: () => void) => {
    void pause(ms).then(action)
    return () => {}
  }
  const targetOf = (isHttps: boolean): SmokeTarget => ({
    edges: [{ address: '192.0.2.1', httpPort: 80 }],
    pages: Array.from({ length: sites }, (_, i) => ({ host: `site${i}`, path: '/' })),
    testsEdge: true,
    clock: { now: () => now, after },
    async visit(_, { host }) {
      await pause(100)
      const isNew = selected.at(-1) === 'new'
      return { status: statusAt({ host, isHttps, isNew, restarts, upMs: now - startedAt }), about: '' }
    },
  })
  const pages = await EdgePages.load([targetOf(false), targetOf(true)], {
    hasApplications: false,
    onWarning: text => warnings.push(text),
    time: { now: () => now, pause },
  })
  const error = await switchRelease({
    select: async release => void selected.push(release),
    async restart() {
      restarts++
      startedAt = now
    },
    stop: async () => {},
    isConverted: async () => isConverted,
    pages,
  }).catch((fault: Fault) => fault.lines().join(' '))
  return `${selected.join(' ')} | ${error ?? `success ${warnings}`}`.trim()
}

test('a release that drops handshakes, or breaks or loses one site of many, is undone', async () => {
  assert.match(
    await upgrade(({ isNew, isHttps }) => (isNew && isHttps ? null : 200)),
    /^new earlier \| .*breaks 3 pages.*site0\/ does not answer.*runs again.*These pages work again/s,
  )
  for (const status of [404, 500, 502])
    assert.match(
      await upgrade(({ isNew, host }) => (isNew && host === 'site99' ? status : 200), { sites: 100 }),
      new RegExp(`^new earlier \\| .*site99/ answers ${status}`, 's'),
    )
})

test('with converted data, the release stays, and the error names the page and the way back', async () => {
  assert.match(
    await upgrade(({ isNew }) => (isNew ? 500 : 200), { isConverted: true }),
    /^new \| .*site0\/ answers 500.*new release stays.*Go back/s,
  )
})

test('neither a slow start nor a page that failed before condemns a release', async () => {
  assert.equal(await upgrade(({ isNew, upMs }) => (isNew && upMs < 30_000 ? 503 : 200)), 'new | success')
  assert.equal(await upgrade(({ host }) => (host === 'site1' ? 502 : 200)), 'new | success')
})

test('an origin that dies meanwhile fails with both releases, and the error says so', async () => {
  assert.match(
    await upgrade(({ host, restarts }) => (host === 'site1' && restarts > 0 ? 502 : 200)),
    /^new earlier \| .*But site1\/ answers 502 there too.*A repeated upgrade/s,
  )
})

test('a slow start of the earlier release is not reported as a failure', async () => {
  assert.match(
    await upgrade(({ isNew, restarts, upMs }) => (isNew || (restarts > 0 && upMs < 30_000) ? 502 : 200)),
    /^new earlier \| .*These pages work again/s,
  )
})
