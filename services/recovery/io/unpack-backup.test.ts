import assert from 'node:assert/strict'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { catchUp } from './unpack-backup.ts'

test('a restore says why it lacks later changes', async t => {
  const stage = await fs.mkdtemp(join(tmpdir(), 'inxt-unpack-'))
  t.after(() => fs.rm(stage, { recursive: true, force: true }))
  await fs.mkdir(join(stage, 'data'))
  await fs.writeFile(join(stage, 'data', 'identity.pem'), 'this server')
  const stateAt = '2027-01-01T00:00:00.000Z'
  const restore = (identity: string | undefined, isStalled: boolean) => {
    const files = new Map([['identity.pem', Buffer.from(identity ?? '')]])
    const state = identity ? { state: { createdAt: Date.parse(stateAt), files } } : {}
    return catchUp(stage, stateAt, { ...state, isNewestBackup: true, isStalled })
  }
  for (const identity of ['this server', undefined]) {
    assert.deepEqual(await restore(identity, false), { stateAt })
    assert.match((await restore(identity, true)).lostChanges!, /who had the recovery key was removed/)
  }
  assert.match((await restore('another server', false)).lostChanges!, /from another of your servers/)
})
