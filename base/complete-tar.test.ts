import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { completeTar } from './complete-tar.ts'

const folder = fs.mkdtempSync(join(tmpdir(), 'inxt-tar-'))
after(() => fs.rmSync(folder, { recursive: true }))
const pack = (...args: string[]): Buffer => execFileSync('tar', ['-b1', '-cf', '-', ...args], { cwd: folder })
const check = (...parts: Uint8Array[]): Promise<Buffer> => buffer(completeTar(parts))

fs.writeFileSync(join(folder, 'zeros'), Buffer.alloc(4096))
fs.writeFileSync(join(folder, 'ü'.repeat(70)), 'a long name')
fs.writeFileSync(join(folder, 'inner.tar'), pack('zeros'))
fs.linkSync(join(folder, 'zeros'), join(folder, 'hard'))
fs.symlinkSync('zeros', join(folder, 'soft'))
const sparse = fs.openSync(join(folder, 'sparse'), 'w')
for (let i = 0; i < 30; i++) fs.writeSync(sparse, 'data', i * 16_384)
fs.closeSync(sparse)

for (const format of ['gnu', 'posix'])
  test(`a whole ${format} archive passes unchanged, and no cut one does`, async () => {
    const archive = pack(`--format=${format}`, '--sparse', '.')
    assert.deepEqual(
      await check(archive.subarray(0, 7), archive.subarray(7, 700), archive.subarray(700)),
      archive,
    )
    for (let bytes = 512; bytes <= archive.length - 1024; bytes += 256)
      await assert.rejects(check(archive.subarray(0, bytes)), /is truncated/, `${bytes}`)
  })

test('the sizes of large files are read from pax records and in base 256', async () => {
  const withSize = (archive: Buffer, at: number, hex: string): Buffer => {
    const header = archive
      .subarray(at, at + 512)
      .fill(hex, 124, 136, 'hex')
      .fill(' ', 148, 156)
    header.write(header.reduce((sum, byte) => sum + byte).toString(8), 148)
    return archive
  }
  for (const archive of [
    withSize(pack('--format=gnu', 'inner.tar'), 0, '800000000000000000001600'),
    withSize(pack('--format=posix', '--pax-option=size:=5632', 'inner.tar'), 1024, '00'),
  ])
    assert.deepEqual(await check(archive), archive)
})

test('padding and the closing message of `kubectl run` may follow the archive', async () => {
  const archive = pack('zeros')
  assert.deepEqual(await check(archive, Buffer.alloc(10_240), Buffer.from('pod "a" deleted\n')), archive)
})

test('damaged headers and other files are refused', async () => {
  const archive = (): Buffer => pack('--format=gnu', 'zeros', 'inner.tar')
  await assert.rejects(check(archive().fill(0, 4608, 5120)), /damaged at byte 5120/)
  await assert.rejects(check(archive().fill(1, 4608, 4609)), /damaged at byte 4608/)
  await assert.rejects(check(), /is empty/)
  for (const other of [gzipSync(archive()), Buffer.alloc(10_240), Buffer.alloc(2000, 'SELECT 1;')])
    await assert.rejects(check(other), /not an uncompressed tar archive/)
})
