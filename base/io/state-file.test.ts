import assert from 'node:assert/strict'
import { mkdtempDisposable, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Log } from './log.ts'
import { openStateFile } from './state-file.ts'

test('a change is confirmed only when it is written, also after a failed write', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-state-'))
  const [parent, log] = [join(folder.path, 'data'), { warn() {} } as unknown as Log]
  let state = 1
  const file = await openStateFile(
    join(parent, 'state.json'),
    { parse: () => [], text: () => `${state}` },
    log,
  )
  await writeFile(parent, 'a file in place of the folder')
  file.write()
  await assert.rejects(file.saved(), { code: 'state/unwritten' })
  await assert.rejects(file.saved(), { code: 'state/unwritten' })
  await rm(parent)
  await file.saved()
  assert.equal(await readFile(join(parent, 'state.json'), 'utf8'), '1')
  file.write()
  await Promise.resolve()
  state = 2
  file.write()
  await file.saved()
  assert.equal(await readFile(join(parent, 'state.json'), 'utf8'), '2')
  await file.close()
})

test('an unusable file counts as empty, unless it is essential', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-state-'))
  const [path, log] = [join(folder.path, 'state.json'), { warn() {} } as unknown as Log]
  const parse = (json: unknown) => (Array.isArray(json) ? json : undefined)
  const open = (isEssential: boolean) => openStateFile(path, { parse, text: () => '[]', isEssential }, log)
  assert.deepEqual((await open(true)).restored, [])
  for (const text of ['[1', '{}']) {
    await writeFile(path, text)
    assert.deepEqual((await open(false)).restored, [])
    await assert.rejects(open(true), { code: 'state/broken' })
  }
})
