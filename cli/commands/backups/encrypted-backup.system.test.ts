// The program `age` is the oracle for encrypted archives.

import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { readArchive, writeArchive } from '../../../services/backups/io/archive.ts'
import { holdersItem, recoveryKeyOf } from '../../../services/partners/backups/recovery-key.ts'
import { backUp, backUpIntoCommand } from './backup.ts'
import { scheduleCommand } from './backup-timer.ts'
import { restoreBackup } from './testing-restore.ts'

describe('an encrypted backup', () => {
  const seeds = { first: '1f'.repeat(32), second: '2e'.repeat(32), unseen: '3d'.repeat(32) }
  const keys = [recoveryKeyOf(seeds.first)]
  const content = randomBytes(1_000_000)
  let folder: string
  const at = (path: string): string => join(folder, path)
  const shell = (line: string): string => execSync(line, { cwd: folder, encoding: 'utf8', stdio: 'pipe' })
  const options = () => ({
    data: at('old'),
    config: at('edge.json'),
    preset: 'internet',
    set: [],
    content: true,
    encrypt: true,
  })

  before(async () => {
    folder = await fs.mkdtemp(join(tmpdir(), 'inxt-encrypted-'))
    const identity = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    await writeWhole(at('old/identity.pem'), identity, { file: 0o600 })
    await writeWhole(at('old/contracts.json'), '""')
    await writeWhole(at('old/blocks/shards/ab/c'), content)
    await writeWhole(
      at('edge.json'),
      JSON.stringify({ 'edge.address': '127.0.0.9', 'chain.addresses': at('old/contracts.json') }),
    )
    await assert.rejects(backUp(at('backup'), options()), /no recovery key/)
    const statements = []
    for (const [id, seed] of Object.entries(seeds)) {
      await fs.writeFile(at(id), `${recoveryKeyOf(seed)}\n`)
      statements.push(['*', { type: 'owner', id, version: 1, name: id, seed, edges: [], domains: [] }])
      if (id !== 'unseen')
        statements.push([
          `*sent ${id}`,
          { type: 'sent', id, version: 1, item: holdersItem(seed), content: '' },
        ])
    }
    await writeWhole(at('old/statements/partners.json'), JSON.stringify({ version: 1, statements }))
    await backUp(at('backup'), options())
  })
  after(() => fs.rm(folder, { recursive: true, force: true }))

  test('is opened by age with each key that was shown, also from a pipe', async () => {
    await backUpIntoCommand(`cat >${at('piped')}`, options())
    for (const args of ['first backup', 'second piped'])
      assert.match(shell(`age -d -i ${args} | tar -tz`), /SHA256SUMS/)
    assert.throws(() => shell('age -d -i unseen backup'), /no identity matched/)
  })

  test('is restored if age has written it', async () => {
    shell('age -d -i second backup | age -e -i first >by-age')
    await restoreBackup(at('by-age'), { data: at('new'), keys })
    assert.ok(content.equals(await fs.readFile(at('new/blocks/shards/ab/c'))))
  })

  test('is refused without its key, and if it is cut or changed', async () => {
    await assert.rejects(readArchive(at('backup')), /is encrypted/)
    await assert.rejects(
      readArchive({ path: at('backup'), keys: [recoveryKeyOf(seeds.unseen)] }),
      /does not decrypt/,
    )
    const whole = await fs.readFile(at('backup'))
    for (const bytes of [
      whole.subarray(0, -1),
      whole.subarray(0, 1000),
      whole.with(500_000, whole[500_000]! ^ 1),
    ]) {
      await fs.writeFile(at('bad'), bytes)
      await assert.rejects(readArchive({ path: at('bad'), keys }), { code: 'state/broken' })
    }
  })

  test('fails with its source or its destination', async () => {
    const fail = () => Promise.reject(new Error('no more'))
    await assert.rejects(
      writeArchive(async () => {}, fail, keys),
      /no more/,
    )
    await assert.rejects(backUpIntoCommand('head -c 100000 >/dev/null; false', options()), {
      code: 'state/unwritten',
    })
  })

  test('is rotated in a folder, and stays encrypted on a schedule', async () => {
    await fs.mkdir(at('all'))
    for (let i = 0; i < 2; i++) await backUp(at('all'), { ...options(), keep: 1 })
    assert.match(`${await fs.readdir(at('all'))}`, /^inxt-[\w-]+\.tar\.gz\.age$/)
    const plan = { folder, period: 'daily', keep: 1, hasContent: true, isEncrypted: true } as const
    assert.match(scheduleCommand({ ...options(), ...plan }), / --encrypt /)
  })
})
