import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { decryptArchive, encryptArchive } from './volume-archive.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-volume-'))
after(() => rm(folder, { recursive: true }))
const key = new Uint8Array(32).fill(7)

test('only the key opens the copy of a volume, and a changed copy is refused', async () => {
  const archive = join(folder, 'data.tar')
  const text = 'a secret '.repeat(10_000)
  await writeFile(archive, text)
  const name = await encryptArchive(archive, key, folder)
  const copy = join(folder, name)
  const bytes = await readFile(copy)
  assert.equal(createHash('sha256').update(bytes).digest('hex'), name)
  assert.ok(!bytes.includes('secret'))
  const to = join(folder, 'restored.tar')
  await decryptArchive(copy, key, to, text.length)
  assert.equal(await readFile(to, 'utf8'), text)
  await assert.rejects(decryptArchive(copy, key, to, text.length - 1), { code: 'bytes/too-large' })
  await assert.rejects(decryptArchive(copy, new Uint8Array(32), to, 1e9), { code: 'bytes/malformed' })
  for (const changed of [
    bytes.subarray(0, -1),
    bytes.subarray(0, 5),
    bytes.map((byte, i) => (i === 99 ? byte ^ 1 : byte)),
  ]) {
    await writeFile(copy, changed)
    await assert.rejects(decryptArchive(copy, key, to, 1e9), { code: 'bytes/malformed' })
  }
  await assert.rejects(readFile(to), { code: 'ENOENT' })
})
