import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type Fault, isFault } from '../fault.ts'
import { readBytes, readJson, readTextFile, unreadable, writeWhole } from './file.ts'

describe('atomic writes', () => {
  let home: string
  before(async () => {
    home = await mkdtemp(join(tmpdir(), 'inxt-file-'))
  })
  after(() => rm(home, { recursive: true, force: true }))

  /** Runs `body` in another process, with `write` and the file's `path` in scope. */
  const elsewhere = (path: string, body: string, limit = '') => {
    const module = JSON.stringify(new URL('file.ts', import.meta.url).href)
    const program = `import { writeWhole as write } from ${module}; const path = ${JSON.stringify(path)}; ${body}`
    const node = `exec "$0" --input-type=module -e "$1"`
    return spawnSync('sh', ['-c', `${limit} ${node}`, process.execPath, program], { encoding: 'utf8' })
  }

  test('the file has its content and mode, its folder is created, and no temporary file is left', async () => {
    const folder = join(home, 'new', 'folder')
    const path = join(folder, 'a')
    await writeWhole(path, 'one', { file: 0o600, folder: 0o700 })
    await writeWhole(path, [Uint8Array.of(0x74, 0x77), Uint8Array.of(0x6f)], { file: 0o600 })
    assert.equal(await readFile(path, 'utf8'), 'two')
    assert.equal((await stat(path)).mode & 0o777, 0o600)
    assert.equal((await stat(folder)).mode & 0o777, 0o700)
    assert.deepEqual(await readdir(folder), ['a'])
  })

  test('the content of concurrent writers does not mix', async () => {
    const path = join(home, 'contended', 'a')
    const texts = Array.from({ length: 20 }, (_, i) => `${i}`.repeat(10_000))
    await Promise.all(texts.map(text => writeWhole(path, text)))
    assert.ok(texts.includes(await readFile(path, 'utf8')))
    assert.deepEqual(await readdir(join(path, '..')), ['a'])
  })

  test('a killed writer leaves the old content, and the next process removes its temporary file', async () => {
    const folder = join(home, 'killed')
    const path = join(folder, 'a')
    const half = `function* parts() { yield new Uint8Array(100_000); process.kill(process.pid, 'SIGKILL'); yield }`
    const killed = elsewhere(path, `await write(path, 'old'); ${half}; await write(path, parts())`)
    assert.equal(killed.signal, 'SIGKILL', killed.stderr)
    const draft =
      (await readdir(folder)).find(name => name !== 'a') ?? assert.fail('nothing was left half-way')
    assert.equal((await stat(join(folder, draft))).size, 100_000)
    assert.equal(await readFile(path, 'utf8'), 'old')
    const neighbours = [`b.${process.ppid}-0.half`, 'c.half', 'd.12-0.half.txt']
    for (const name of neighbours) await writeFile(join(folder, name), 'of others, who live or are no drafts')
    await writeWhole(path, 'new')
    assert.deepEqual((await readdir(folder)).sort(), ['a', ...neighbours])
    assert.equal(await readFile(path, 'utf8'), 'new')
  })

  test('a partial write is a Fault, and the old content stays', async () => {
    const folder = join(home, 'short')
    const path = join(folder, 'a')
    await writeWhole(path, 'old')
    const body = `await write(path, new Uint8Array(100_000)).catch(error => console.log(error.code, error.message))`
    const { stdout, stderr } = elsewhere(path, body, 'ulimit -f 8;')
    assert.match(stdout, /^state\/unwritten .*a cannot be written: EFBIG/, stderr)
    assert.deepEqual(await readdir(folder), ['a'])
    assert.equal(await readFile(path, 'utf8'), 'old')
  })

  test('a file for another user is readable with any umask, and no link is followed', async () => {
    const [path, target] = [join(home, 'shared'), join(home, 'target')]
    await writeFile(target, 'kept')
    const body = `const { symlink } = await import('node:fs/promises')
      await write(path, 'one', { forOtherUser: true })
      await symlink(${JSON.stringify(target)}, path + '.' + process.pid + '-1.half')
      await write(path, 'two', { forOtherUser: true })`
    assert.match(elsewhere(path, body, 'umask 077;').stderr, /EEXIST/)
    assert.deepEqual([await readFile(path, 'utf8'), await readFile(target, 'utf8')], ['one', 'kept'])
    assert.equal((await stat(path)).mode & 0o777, 0o644)
  })

  test('a link in place of any temporary file is not followed', async () => {
    const [path, target] = [join(home, 'own'), join(home, 'other')]
    await writeFile(target, 'kept')
    const body = `const { symlink } = await import('node:fs/promises')
      await write(path, 'one')
      await symlink(${JSON.stringify(target)}, path + '.' + process.pid + '-1.half')
      await write(path, 'two')`
    assert.match(elsewhere(path, body).stderr, /ELOOP/)
    assert.equal(await readFile(target, 'utf8'), 'kept')
  })

  test('the Fault names a path that cannot be written', async () => {
    await writeFile(join(home, 'flat'), 'a file where a folder should be')
    const path = join(home, 'flat', 'a')
    const names = (error: Fault): boolean =>
      isFault(error, 'state/unwritten') && error.message.startsWith(path)
    await assert.rejects(writeWhole(path, ''), names)
  })

  test('readers report missing, damaged and too large files', async () => {
    const path = join(home, 'read')
    assert.equal(await readJson(path), undefined)
    assert.equal(await readBytes(path, 10), undefined)
    await writeWhole(path, '{"a":1}')
    assert.deepEqual(await readJson(path), { a: 1 })
    assert.equal((await readBytes(path, 7))?.length, 7)
    await assert.rejects(readBytes(path, 6), error => isFault(error, 'config/unreadable'))
    await writeWhole(path, '{"a":')
    await assert.rejects(readJson(path), error => isFault(error, 'state/broken'))
    await assert.rejects(readJson(home), error => isFault(error, 'config/unreadable'))
  })

  test('text is the same however an editor of Windows saved it', async () => {
    const path = join(home, 'text')
    for (const bytes of ['KEY=é', '\ufeffKEY=é', Buffer.from('\ufeffKEY=é', 'utf16le')]) {
      await writeFile(path, bytes)
      assert.equal(await readTextFile(path), 'KEY=é')
    }
    await assert.rejects(readTextFile(join(home, 'none')), error => isFault(error, 'config/unreadable'))
  })
})

test('a read that fails with an I/O error points to the disk', () => {
  assert.match(unreadable('a', { code: 'EIO' }, 'Name another file.').hint, /dmesg/)
  assert.equal(unreadable('a', { code: 'ENOENT' }, 'Name another file.').hint, 'Name another file.')
})
