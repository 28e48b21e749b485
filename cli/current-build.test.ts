import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { chmod, copyFile, mkdir, mkdtemp, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'

test('a build counts as current until one of its sources changes', async t => {
  const root = await mkdtemp(join(tmpdir(), 'inxt-build-'))
  t.after(() => rm(root, { recursive: true }))
  const program = join(root, 'cli', 'current-build.mjs')
  const launcher = join(root, 'cli', 'inxt.mjs')
  for (const folder of ['cli', 'dist/cli']) {
    await mkdir(join(root, folder), { recursive: true })
    await writeFile(join(root, folder, 'inxt.mjs'), 'launcher')
  }
  await copyFile(join(import.meta.dirname, 'current-build.mjs'), program)
  const { forgetBuild, isBuildCurrent, recordBuild }: typeof import('./current-build.mjs') = await import(
    pathToFileURL(program).href
  )
  const [one, two] = [join(root, 'one.ts'), join(root, 'two.ts')]
  const later = (): number => Date.now() + 60_000
  await writeFile(one, 'a')
  await writeFile(two, 'b')
  assert.equal(isBuildCurrent(), false, 'there is none')
  recordBuild(['one.ts', 'two.ts'], later())
  assert.equal(isBuildCurrent(), true)
  const changes = [
    () => writeFile(two, 'c'),
    // Another content with the old date.
    () => writeFile(two, 'd').then(() => utimes(two, 1, 1)),
    () => rm(one),
  ]
  for (const change of changes) {
    recordBuild(['one.ts', 'two.ts'], later())
    const { ctimeMs } = await stat(two)
    // The clock of a file system may count in steps of 10 ms.
    for (let isSame = true; isSame; isSame = existsSync(one) && (await stat(two)).ctimeMs === ctimeMs)
      await change()
    assert.equal(isBuildCurrent(), false, `${change}`)
  }
  recordBuild(['two.ts'], 0)
  assert.equal(isBuildCurrent(), false, 'a source changed during the build')
  recordBuild(['two.ts'], later())
  assert.equal(isBuildCurrent(), true)
  await chmod(launcher, 0o755)
  assert.equal(isBuildCurrent(), true, 'npx has linked the launcher')
  await writeFile(launcher, 'edited')
  assert.equal(isBuildCurrent(), false, 'the launcher changed')
  await writeFile(launcher, 'launcher')
  forgetBuild()
  assert.equal(isBuildCurrent(), false)
})
