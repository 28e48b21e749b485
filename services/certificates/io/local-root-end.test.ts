import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { openLocalAuthority } from '../../../edge/io/tls/local-authority.ts'
import { localRootEnds } from './local-root-end.ts'

test('the warning comes before the root is replaced, and the replacement is logged', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-root-'))
  t.after(() => rm(folder, { recursive: true }))
  const warn = t.mock.fn()
  const startAt = async (day: number) => {
    const now = (): number => Date.UTC(2030, 0, day)
    const ends = localRootEnds(folder, now())
    await openLocalAuthority({
      folder,
      suffixes: ['inxt'],
      ownNames: ['inxt'],
      clock: { ...realClock, now },
      serves: () => true,
      log: { warn },
    })
    return [ends.length, warn.mock.callCount()]
  }
  assert.deepEqual(await startAt(0), [0, 0])
  assert.deepEqual(await startAt(3500), [1, 0])
  assert.deepEqual(await startAt(3600), [1, 1])
  assert.deepEqual(await startAt(3601), [0, 1])
})
