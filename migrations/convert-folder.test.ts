import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLog } from '../base/io/log.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { folderFormat, formatOfFolder } from '../services/io/folder-format.ts'
import { convertFolder } from './convert-folder.ts'

const settings = settingsFrom([])

async function openFolder(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-format-'))
  t.after(() => rm(folder, { recursive: true }))
  return { folder, file: join(folder, 'format.json') }
}

test('a folder with an earlier, missing or damaged mark is converted once', async t => {
  const { folder, file } = await openFolder(t)
  for (const before of [undefined, '', '{', '{"version":1}', '{"version":2}']) {
    if (before !== undefined) await writeFile(file, before)
    if (before === '' || before === '{')
      await assert.rejects(formatOfFolder(folder), { code: 'state/broken' })
    const step = t.mock.fn(async () => {})
    await convertFolder({ folder, settings, log: silentLog }, [step])
    await convertFolder({ folder, settings, log: silentLog }, [step])
    assert.equal(step.mock.callCount(), 1)
    assert.equal(await formatOfFolder(folder), folderFormat)
  }
})

test('the folder of a newer release keeps its mark', async t => {
  const { folder, file } = await openFolder(t)
  await writeFile(file, '{"version":99}')
  await convertFolder({ folder, settings, log: silentLog }, [() => assert.fail()])
  assert.equal(await readFile(file, 'utf8'), '{"version":99}')
})

test('a failed step stops the start and locks earlier releases out, and the next start repeats it', async t => {
  const { folder, file } = await openFolder(t)
  await writeFile(file, '{"version":2}')
  await assert.rejects(
    convertFolder({ folder, settings, log: silentLog }, [() => writeFile('/dev/full', 'data')]),
    {
      code: 'edge/not-upgraded',
      message: /cannot be converted: ENOSPC/,
    },
  )
  assert.equal(await formatOfFolder(folder), folderFormat)
  const step = t.mock.fn(async () => {})
  await convertFolder({ folder, settings, log: silentLog }, [step])
  assert.equal(step.mock.callCount(), 1)
})
