// Backups of a made-up data folder. test/e2e/operating.test.ts restores a running edge.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, describe, test } from 'node:test'
import { openDatabase } from '../../../base/io/database.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { writeBackup } from './backup.ts'
import { restoreBackup } from './restore.ts'

describe('the backup of an edge', () => {
  let folder: string
  const at = (path: string): string => join(folder, path)
  const backUp = (file: string, content = true) =>
    writeBackup(at(file), { data: at('old'), config: at('edge.json'), preset: 'internet', set: [], content })

  before(async () => {
    folder = await fs.mkdtemp(join(tmpdir(), 'inxt-backup-'))
    const identity = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    await writeWhole(at('old/identity.pem'), identity, { file: 0o600 })
    for (const path of ['contracts.json', 'lock', 'chain/blocks', 'chain/state.sqlite', 'blocks/shards/ab/c'])
      await writeWhole(at(`old/${path}`), path)
    await writeWhole(at('wallet.json'), 'the wallet', { file: 0o600 })
    const chain = { addresses: at('old/contracts.json'), wallet: at('wallet.json') }
    const values = { 'edge.address': '192.0.2.1', 'edge.listen': '10.0.0.1', chain }
    await writeWhole(at('edge.json'), `// Our edge.\n${JSON.stringify(values)}`)
    const schema = 'CREATE TABLE IF NOT EXISTS uses (site TEXT)'
    using database = await openDatabase({
      path: at('old/usage.sqlite'),
      bytesMax: 1e6,
      schema,
      onBroken() {},
    })
    database.exec("INSERT INTO uses VALUES ('only in the log')")
    await backUp('whole.tar.gz')
    await backUp('small.tar.gz', false)
    await fs.rm(at('wallet.json'))
  })
  after(() => fs.rm(folder, { recursive: true, force: true }))

  test('is restored in another folder and at another address', async () => {
    assert.equal((await fs.stat(at('whole.tar.gz'))).mode & 0o777, 0o600)
    const { config } = await restoreBackup(at('whole.tar.gz'), { data: at('new'), address: '192.0.2.2' })
    const { settings } = await readSettings({ config, set: [] })
    assert.deepEqual([settings['edge.address'], settings['edge.listen']], ['192.0.2.2', ''])
    assert.equal(settings['chain.addresses'], at('new/contracts.json'))
    assert.equal(await fs.readFile(settings['chain.wallet'], 'utf8'), 'the wallet')
    assert.match(await fs.readFile(config, 'utf8'), /^\/\/ Our edge/)
    assert.equal((await fs.stat(at('new/identity.pem'))).mode & 0o777, 0o600)
    const paths = ['chain/from-backup', 'chain/blocks', 'blocks/shards/ab/c', 'lock', 'chain/state.sqlite']
    assert.deepEqual(
      paths.map(path => existsSync(at(`new/${path}`))),
      [true, true, true, false, false],
    )
    using database = new DatabaseSync(at('new/usage.sqlite'))
    assert.equal(database.prepare('SELECT site FROM uses').get()?.['site'], 'only in the log')
  })

  test('can leave out the files of sites', async () => {
    await restoreBackup(at('small.tar.gz'), { data: at('small') })
    assert.deepEqual([existsSync(at('small/chain/blocks')), existsSync(at('small/blocks'))], [true, false])
  })

  test('fails if the wallet is missing, and keeps the earlier archive', async () => {
    const earlier = await fs.readFile(at('whole.tar.gz'))
    await assert.rejects(backUp('whole.tar.gz'), /chain\.wallet/)
    await assert.rejects(backUp('old/backup.tar.gz'), /would be lost with it/)
    assert.deepEqual(await fs.readFile(at('whole.tar.gz')), earlier)
  })

  test('overwrites no edge, and a bad archive or address leaves nothing behind', async () => {
    await assert.rejects(restoreBackup(at('whole.tar.gz'), { data: at('old') }), /is not empty/)
    const whole = await fs.readFile(at('whole.tar.gz'))
    await fs.writeFile(at('cut.tar.gz'), whole.subarray(0, -20))
    execFileSync('tar', ['-czf', at('other.tar.gz'), '-C', folder, 'edge.json'])
    for (const file of ['cut.tar.gz', 'other.tar.gz', 'edge.json', 'missing'])
      await assert.rejects(restoreBackup(at(file), { data: at('empty') }), /not a complete backup/)
    await assert.rejects(
      restoreBackup(at('whole.tar.gz'), { data: at('empty'), address: 'x' }),
      /edge\.address/,
    )
    assert.deepEqual(await fs.readdir(at('empty')), [])
  })
})
