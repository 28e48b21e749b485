// Changes of files, on a real file system with real programs that write.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { appendFile, mkdir, mkdtemp, open, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { pino } from 'pino'
import { realClock } from './clock.ts'
import { watchFiles } from './file-watcher.ts'

const root = await mkdtemp(join(tmpdir(), 'inxt-watch-'))
after(() => rm(root, { recursive: true }))
const log = pino({ level: 'silent' })

/** Resolves to the content of each reported file. */
async function watched(file: string) {
  let next = Promise.withResolvers<string>()
  const watch = await watchFiles([file], path => next.resolve(path), log)
  return {
    async change(): Promise<string> {
      const path = await next.promise
      next = Promise.withResolvers()
      return path
    },
    isReported: () => Promise.race([next.promise.then(() => true), Promise.resolve(false)]),
    reportAll: watch.reportAll,
    [Symbol.dispose]: watch[Symbol.dispose],
  }
}

describe('reports a file that', { timeout: 300_000 }, () => {
  const changes: [what: string, change: (file: string, folder: string) => Promise<void>][] = [
    ['is written', file => writeFile(file, 'two\n')],
    [
      'is replaced by a rename',
      async file => {
        await writeFile(`${file}.new`, 'two\n')
        await rename(`${file}.new`, file)
      },
    ],
    [
      'is in a folder that is replaced',
      async (_, folder) => {
        await rename(folder, `${folder}.old`)
        await mkdir(folder)
        await writeFile(join(folder, 'file'), 'two\n')
      },
    ],
    [
      'is behind a symbolic link that is replaced',
      async (file, folder) => {
        await writeFile(join(folder, 'second'), 'two\n')
        await symlink('second', `${file}.link`)
        await rename(`${file}.link`, file)
      },
    ],
  ]
  for (const [what, change] of changes) {
    test(what, async () => {
      const folder = await mkdtemp(join(root, 'case-'))
      const file = join(folder, 'file')
      await writeFile(file, 'one\n')
      using watch = await watched(file)
      await change(file, folder)
      assert.equal(await watch.change(), file)
      watch.reportAll()
      assert.equal(await watch.change(), file)
    })
  }
  test('changes beside a busy log', async () => {
    const folder = await mkdtemp(join(root, 'case-'))
    const file = join(folder, 'file')
    await writeFile(file, 'one\n')
    using watch = await watched(file)
    await writeFile(file, 'two\n')
    const reported = watch.change()
    let isDone = false
    void reported.then(() => {
      isDone = true
    })
    while (!isDone) await appendFile(join(folder, 'log'), 'a line\n')
    assert.equal(await reported, file)
  })
})

const isLinux = process.platform === 'linux'
test('waits until a program has written the whole file', { timeout: 300_000, skip: !isLinux }, async () => {
  const file = join(root, 'copied')
  const other = join(root, 'other')
  await writeFile(file, 'one\n')
  await writeFile(other, 'one\n')
  using watch = await watched(file)
  using probe = await watched(other)
  const handle = await open(file, 'w')
  await handle.write('half\n')
  // Several checks have passed when changes of the other file are reported.
  for (const text of ['two\n', 'three\n']) {
    await writeFile(other, text)
    await probe.change()
  }
  assert.equal(await watch.isReported(), false)
  await handle.write('whole\n')
  await handle.close()
  assert.equal(await watch.change(), file)
})

test('a file that is cut or emptied is pending, while a longer one is reported', {
  timeout: 300_000,
}, async () => {
  const texts = { cut: 'one\ntw', empty: '', longer: 'one\ntwo\nthree\n' }
  const files = Object.keys(texts).map(name => join(root, name))
  for (const file of files) await writeFile(file, 'one\ntwo\n')
  // Each check takes a second on this clock, however busy the machine is.
  let now = 0
  const clock = {
    now: () => now,
    after: (_: number, action: () => void) =>
      realClock.after(10, () => {
        now += 1000
        action()
      }),
  }
  const first = Promise.withResolvers<string>()
  using watch = await watchFiles(files, first.resolve, log, clock)
  const changedAt = now
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(root, name), text)
  assert.equal(await first.promise, join(root, 'longer'))
  assert.ok(now - changedAt < 10_000)
  assert.deepEqual(files.map(watch.isPending), [true, true, false])
})
