import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { pino } from 'pino'
import type { Fault } from '../../base/fault.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { openEncryptedFiles, type Seal } from './encrypted-files.ts'

describe('encrypted files', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-files-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  const sealOf = async (name: string): Promise<Seal> => {
    const { key, publicKey } = await openIdentity(join(folder, `${name}.pem`))
    return {
      seal: (text, about) => sealBox(text, publicKey, about),
      open: (letter, about) => openSealedBox(letter, key, about),
    }
  }
  const quiet = pino({ level: 'silent' })

  test('are readable with the same identity only', async () => {
    const place = join(folder, 'one')
    const files = openEncryptedFiles(place, await sealOf('alice'), quiet)
    assert.equal((await files.read()).size, 0, 'before there is a folder')
    await files.write('a.example', { key: 'secret words' })
    await files.write('a.example', { key: 'newer words' })
    await files.write('b.example', [1])
    await files.remove('b.example')
    assert.deepEqual([...(await files.read())], [['a.example', { key: 'newer words' }]])
    assert.equal((await openEncryptedFiles(place, await sealOf('eve'), quiet).read()).size, 0)
    assert.deepEqual(await readdir(place), ['a.example.sealed'])
    const bytes = await readFile(join(place, 'a.example.sealed'))
    assert.ok(!bytes.includes('words'), 'nothing in the clear')
    assert.equal((await stat(join(place, 'a.example.sealed'))).mode & 0o777, 0o600)
    assert.equal((await stat(place)).mode & 0o777, 0o700)
  })

  test('damaged and renamed files are skipped', async () => {
    const place = join(folder, 'two')
    const files = openEncryptedFiles(place, await sealOf('alice'), quiet)
    await files.write('a.example', 1)
    const whole = await readFile(join(place, 'a.example.sealed'))
    await writeFile(join(place, 'moved.example.sealed'), whole)
    await writeFile(join(place, 'short.example.sealed'), whole.subarray(0, 40))
    await writeFile(join(place, 'large.example.sealed'), new Uint8Array(100_000))
    assert.deepEqual([...(await files.read()).keys()], ['a.example'])
  })

  test('a failed write is a Fault', async () => {
    const place = join(folder, 'three')
    await writeFile(place, 'a file where the folder should be')
    const files = openEncryptedFiles(place, await sealOf('alice'), quiet)
    await assert.rejects(files.write('a.example', 1), (error: Fault) => error.code === 'state/unwritten')
  })

  test('an unreadable folder is a Fault, not an empty folder', async () => {
    const place = join(folder, 'four')
    await writeFile(place, 'a file where the folder should be')
    const files = openEncryptedFiles(place, await sealOf('alice'), quiet)
    await assert.rejects(files.read(), (error: Fault) => error.code === 'config/unreadable')
  })
})
