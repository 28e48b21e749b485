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
