import assert from 'node:assert/strict'
import { chmod, chown, lchown, mkdtemp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { importSettings } from './import.ts'

const otherUser = 12_345

describe('an import by root', { skip: process.getuid?.() !== 0 && 'needs root' }, () => {
  let folder: string
  let file: string

  async function importRule(rule: string) {
    const source = join(folder, 'export')
    await writeFile(source, `user_rules: [${rule}]`)
    return importSettings(source, { config: file, page: 'off', dryRun: false })
  }

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-import-'))
    file = join(folder, 'resolver.yaml')
  })
  afterEach(() => rm(folder, { recursive: true }))

  test('gives the new file and the copy to the owner of the old file', async () => {
    await writeFile(file, '# first\n')
    await chown(file, otherUser, 0)
    await chmod(file, 0o660)
    const { copy } = await importRule('a.example')
    assert.match(await readFile(file, 'utf8'), /a\.example/)
    for (const { uid, mode } of [await stat(file), await stat(copy!)])
      assert.deepEqual([uid, mode & 0o777], [otherUser, 0o660])
  })

  test('writes through its own link, but not through that of another user', async () => {
    const target = join(folder, 'target.yaml')
    await writeFile(target, '# first\n')
    await symlink(target, file)
    await importRule('a.example')
    const imported = await readFile(target, 'utf8')
    assert.match(imported, /a\.example/)
    await lchown(file, otherUser, otherUser)
    await assert.rejects(importRule('b.example'), /symbolic link that is not safe to follow/)
    assert.equal(await readFile(target, 'utf8'), imported)
  })
})
