import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { restoreSavedData, saveData } from './saved-data.ts'
import { upgradePaths } from './upgrade-note.ts'
import { checksumsName } from './verify-saved-data.ts'

const releases = join(import.meta.dirname, '../../../test/releases')

const harms: Record<string, (path: string) => void> = {
  deleted: path => fs.rmSync(path),
  emptied: path => fs.truncateSync(path),
  halved: path => fs.truncateSync(path, fs.statSync(path).size >> 1),
  overwritten: path => fs.writeFileSync(path, fs.readFileSync(path).fill(0, 40, 110)),
}

for (const release of ['0.4.0', '0.9.0'])
  test(`the saved data of ${release} must be whole`, async () => {
    using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'inxt-saved-'))
    execFileSync('tar', ['-xzf', join(releases, release, 'data.tar.gz'), '-C', folder.path])
    const data = join(folder.path, 'edge')
    const { saved, replaced } = upgradePaths(data)
    await saveData(data)
    fs.writeFileSync(join(data, 'own.deny'), 'newer')
    for (const file of ['chain/blocks', 'stores.sqlite', 'values.sqlite', 'identity.pem', 'contracts.json']) {
      const whole = fs.readFileSync(join(saved, file))
      for (const [name, harm] of Object.entries(harms)) {
        harm(join(saved, file))
        const refusal = { code: 'state/broken', message: new RegExp(file) }
        await assert.rejects(restoreSavedData(data), refusal, `${file} ${name}`)
        fs.writeFileSync(join(saved, file), whole)
      }
    }
    assert.ok(!fs.existsSync(replaced))
    const newerData = await restoreSavedData(data)
    assert.equal(fs.readFileSync(join(newerData, 'own.deny'), 'utf8'), 'newer')
    assert.ok(!fs.existsSync(join(data, checksumsName)))
  })
