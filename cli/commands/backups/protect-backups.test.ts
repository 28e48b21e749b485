// A server was restored at another address, and the original comes back with the same backup destination.

import assert from 'node:assert/strict'
import { generateKeyPairSync, sign } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import { isLastArchive } from '../../../services/backups/io/destinations.ts'
import { writeRestoreMark } from '../../../services/chain/restore-mark.ts'
import { readSuccessor, writeEpochState } from '../../../services/partners/epochs/epoch-file.ts'
import { signEpoch } from '../../../services/partners/epochs/epochs.ts'
import { backUp, backUpIntoCommand, edgeBackup } from './backup.ts'
import { restoreBackup } from './testing-restore.ts'

async function makeServers(t: TestContext) {
  const folder = await mkdtempDisposable(join(tmpdir(), 'inxt-rivals-'))
  t.after(() => folder[Symbol.asyncDispose]())
  const at = (path: string): string => join(folder.path, path)
  const { privateKey } = generateKeyPairSync('ed25519')
  const makeServer = async (name: string, address: string) => {
    const [data, config] = [at(name), at(`${name}.json`)]
    await writeWhole(join(data, 'identity.pem'), privateKey.export({ type: 'pkcs8', format: 'pem' }))
    await writeWhole(
      config,
      JSON.stringify({ 'edge.address': address, 'chain.addresses': join(data, 'a.json') }),
    )
    return { data, config, preset: 'internet', set: [], content: true }
  }
  const [old, restored] = [await makeServer('old', '127.0.0.8'), await makeServer('new', '127.0.0.9')]
  const unsigned = { peerKey: peerKeyOf(privateKey), address: '127.0.0.9', number: 5 }
  const epoch = signEpoch(unsigned, bytes => sign(null, bytes, privateKey))
  await writeEpochState(restored.data, { own: epoch })
  await mkdir(at('all'))
  return { at, old, restored, epoch }
}

test('the original learns of the restore from a shared folder, and deletes no archive there', async t => {
  const { at, old, restored, epoch } = await makeServers(t)
  const addBackup = (server: typeof old) => backUp(at('all'), { ...server, keep: 1 })
  const first = await addBackup(old)
  const second = await addBackup(restored)
  assert.deepEqual(second.deleted, [first.file])
  const { file, deleted } = await addBackup(old)
  assert.deepEqual(deleted, [])
  assert.match(file, /-copy-/)
  assert.deepEqual(await readSuccessor(old.data), epoch)
  assert.deepEqual((await addBackup(restored)).deleted, [second.file])
})

test('a server recognises its last archive without reading it, until another one takes its place', async t => {
  const { at, old, restored } = await makeServers(t)
  const { file } = await backUp(at('one.tar.gz'), old)
  assert.equal(await isLastArchive(old.data, file), true)
  assert.equal(await isLastArchive(restored.data, file), false)
  assert.equal(await isLastArchive(restored.data, at('missing.tar.gz')), false)
  await backUp(file, restored)
  assert.equal(await isLastArchive(old.data, file), false)
})

test('a server that cannot read its epoch fails, and does not take itself for replaced', async t => {
  const { at, old } = await makeServers(t)
  await mkdir(join(old.data, 'epoch.json'))
  await assert.rejects(backUp(at('all'), old), { code: 'config/unreadable' })
})

test('the original does not overwrite the archive of its successor, but can write a copy', async t => {
  const { at, old, restored } = await makeServers(t)
  for (const server of [old, old, restored, restored]) await backUp(at('one.tar.gz'), server)
  const archive = await readFile(at('one.tar.gz'))
  await assert.rejects(backUp(at('one.tar.gz'), old), { code: 'state/replaced' })
  assert.deepEqual(await readFile(at('one.tar.gz')), archive)
  const { file } = await backUp(at('copy.tar.gz'), old)
  const { doubts } = await restoreBackup(file, { data: at('third') })
  assert.match(`${doubts}`, /replaced server, and lacks all changes made at 127\.0\.0\.9/)
})

test('neither a replaced server nor a test restore writes a backup that could pass for the newest', async t => {
  const { at, old, restored, epoch } = await makeServers(t)
  const pipe = `cat >${at('piped')}`
  await writeEpochState(old.data, { successor: epoch })
  await assert.rejects(backUpIntoCommand(pipe, old), { code: 'state/replaced' })
  await writeRestoreMark(restored.data, { address: '127.0.0.8', httpPort: 80, wasRunning: false })
  await assert.rejects(backUpIntoCommand(pipe, restored), /a test restore must not replace/)
  for (const [server, code] of [
    [old, 'state/replaced'],
    [restored, 'input/invalid'],
  ] as const) {
    const refusal = { code, hint: /"copy" in its name/ }
    await assert.rejects(backUp(at('monday.tar.gz'), server), refusal)
    await assert.rejects(edgeBackup(undefined, { ...server, partner: 'cdn.test', json: true }), refusal)
    assert.match((await backUp(at('all'), server)).file, /-copy-/)
  }
  assert.deepEqual([existsSync(at('piped')), existsSync(at('monday.tar.gz'))], [false, false])
  await writeRestoreMark(restored.data, undefined)
  await backUpIntoCommand(pipe, restored)
  assert.equal(existsSync(at('piped')), true)
})
