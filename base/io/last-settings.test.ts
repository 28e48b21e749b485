import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Fault } from '../fault.ts'
import { LastSettings } from './last-settings.ts'
import { silentLog } from './log.ts'
import { damageFile, damageKinds } from './testing-damage.ts'

async function open(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-last-settings-'))
  t.after(() => rm(folder, { recursive: true }))
  const copy = join(folder, 'last.yaml')
  const startWith = async (text: string, name = 'settings.yaml') => {
    await writeFile(join(folder, name), text)
    const { used, fault } = await new LastSettings(join(folder, name), copy).start(
      async ({ source, fault }) => {
        const used = (await readFile(source, 'utf8')).split('\n').at(-1)
        if (used === 'typo') throw new Fault('config/invalid', used)
        if (used === 'locked') throw new Fault('state/locked', used)
        return { log: silentLog, used, fault }
      },
      ({ code }) => code.startsWith('config/'),
    )
    return [used, fault?.message]
  }
  return { copy, startWith }
}

test('a first start fails, and a later one uses the newest settings that worked', async t => {
  const { copy, startWith } = await open(t)
  await assert.rejects(startWith('typo'), /typo/)
  for (const text of ['first', 'second']) {
    assert.deepEqual(await startWith(text), [text, undefined])
    assert.deepEqual(await startWith('typo'), [text, 'typo'])
  }
  assert.equal((await stat(copy)).mode & 0o777, 0o600)
  await assert.rejects(startWith('locked'), /locked/)
})

test('neither a damaged copy nor that of another file is used', async t => {
  const { copy, startWith } = await open(t)
  for (const kind of damageKinds) {
    await startWith('precious')
    await assert.rejects(startWith('typo', 'other.yaml'), /typo/)
    await damageFile(copy, kind, 'cious')
    await assert.rejects(startWith('typo'), /typo/, kind)
  }
})

test('a start needs no writable copy', async t => {
  const { copy, startWith } = await open(t)
  await mkdir(copy)
  assert.deepEqual(await startWith('first'), ['first', undefined])
})
