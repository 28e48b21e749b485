import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { logWith } from '../../../resolver/changes/testing-changes.ts'
import { LogFile } from '../../../services/domains/io/log-file.ts'
import { writeEpochState } from '../../../services/partners/epochs/epoch-file.ts'
import { claimRole } from './find-original.ts'

test('a replaced server that takes its role back passes the serials of its successor', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-role-'))
  const recorded = new URL('../../../test/releases/0.1.0/addresses.json', import.meta.url)
  const addresses = JSON.parse(await readFile(recorded, 'utf8'))
  const files = {
    'identity.pem': generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
    'network.json': JSON.stringify({ version: 1, suffix: addresses.suffix, rpc: '', edges: [], addresses }),
    'operator.json': JSON.stringify({ privateKey: `0x${'01'.repeat(32)}` }),
    'edge.json': JSON.stringify({ 'http.port': 1, 'chain.addresses': join(folder.path, 'contracts.json') }),
  }
  for (const [name, text] of Object.entries(files)) await writeWhole(join(folder.path, name), text)
  const log = await logWith()
  const zone = join(folder.path, 'domains', 'example.json')
  await new LogFile(zone).write(new ChangeLog(log.id), log)
  const claim = async () => {
    await claimRole(folder.path)
    return (await new LogFile(zone).read('test')).count
  }
  assert.equal(await claim(), log.count, 'an edge without a successor may be running')

  const successor = {
    peerKey: `0x${'02'.repeat(32)}`,
    address: '127.0.0.9',
    number: 1,
    signature: `0x${'03'.repeat(64)}`,
  }
  await writeEpochState(folder.path, { successor })
  const ofSuccessor = Math.floor((Date.now() - Date.UTC(2026, 0)) / 1000)
  assert.ok((await claim()) >= ofSuccessor)
})
