import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { chmod, mkdtempDisposable, open, readFile, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

/** A seccomp program of x64 or arm64 that kills the process at fchown. Each row is a `struct sock_filter`. */
function filterOfFchown(): Buffer {
  const rows = [
    { code: 0x20, skipIfFalse: 0, value: 0 }, // load the number of the call
    { code: 0x15, skipIfFalse: 1, value: process.arch === 'x64' ? 93 : 55 },
    { code: 0x06, skipIfFalse: 0, value: 0x8000_0000 }, // SECCOMP_RET_KILL_PROCESS
    { code: 0x06, skipIfFalse: 0, value: 0x7fff_0000 }, // SECCOMP_RET_ALLOW
  ]
  const program = Buffer.alloc(8 * rows.length)
  for (const [i, { code, skipIfFalse, value }] of rows.entries()) {
    program.writeUInt16LE(code, 8 * i)
    program.writeUInt8(skipIfFalse, 8 * i + 3)
    program.writeUInt32LE(value, 8 * i + 4)
  }
  return program
}

test('a file is copied with its mode in a process that fchown would kill', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-copy-file-'))
  const path = (name: string): string => join(folder.path, name)
  const content = randomBytes(2_500_000)
  await writeFile(path('original'), content)
  await chmod(path('original'), 0o640)
  await writeFile(path('filter'), filterOfFchown())

  async function copyWith(module: string): Promise<number | null> {
    await using filter = await open(path('filter'))
    const script = "import(process.argv[1]).then(({ copyFile }) => copyFile('original', 'copy'))"
    const args = ['--dev-bind', '/', '/', '--seccomp', '3', process.execPath, '-e', script, module]
    return spawnSync('bwrap', args, { cwd: folder.path, stdio: ['ignore', 'inherit', 'inherit', filter.fd] })
      .status
  }

  assert.notEqual(await copyWith('node:fs/promises'), 0, 'Node.js no longer calls fchown')
  assert.equal(await copyWith(import.meta.resolve('./copy-file.ts')), 0)
  assert.deepEqual(await readFile(path('copy')), content)
  assert.equal((await stat(path('copy'))).mode & 0o777, 0o640)
})
