import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { openIdentity } from '../../../overlay/io/identity.ts'
import { writeRestoreMark } from '../../chain/restore-mark.ts'
import { RestoredCopy } from './restored-copy.ts'

const [yes, no] = [async () => true, async () => false]

/** Returns a restored folder whose original does not answer. */
async function restore(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-copy-'))
  const original = createServer(socket => socket.once('data', () => socket.destroy())).listen(0, '127.0.0.1')
  t.after(() => rm(folder, { recursive: true }).finally(() => original.close()))
  await once(original, 'listening')
  await openIdentity(join(folder, 'identity.pem'))
  const { address, port: httpPort } = original.address() as AddressInfo
  await writeRestoreMark(folder, { address, httpPort, wasRunning: false })
  return folder
}

test('a copy stays a test restore until its operator confirms it', async t => {
  const folder = await restore(t)
  const copy = await RestoredCopy.open(folder)
  await copy.review(no)
  assert.deepEqual([copy.isUnconfirmed, (await RestoredCopy.open(folder)).isUnconfirmed], [true, true])
  await writeRestoreMark(folder, undefined)
  await copy.review(no)
  assert.equal(copy.isUnconfirmed, false)
})

test('a copy that has seen its original does not start while that is down, unless the operator decides', async t => {
  const decisions = [
    (folder: string) => writeRestoreMark(folder, undefined),
    (folder: string) => rm(join(folder, 'identity.pem')),
  ]
  for (const decide of decisions) {
    const folder = await restore(t)
    const copy = await RestoredCopy.open(folder)
    await assert.rejects(copy.review(yes), { code: 'state/copied' })
    await assert.rejects(RestoredCopy.open(folder), { code: 'state/copied' })
    await decide(folder)
    assert.equal((await RestoredCopy.open(folder)).isUnconfirmed, false)
  }
})
