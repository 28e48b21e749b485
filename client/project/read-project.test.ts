import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { environmentLabel } from './read-project.ts'

test("an environment has its own site, unless it is that of the project's site", async t => {
  const [before, folder] = [process.cwd(), await mkdtemp(join(tmpdir(), 'inxt-label-'))]
  t.after(() => {
    process.chdir(before)
    return rm(folder, { recursive: true })
  })
  process.chdir(folder)
  for (const [file, env, label] of [
    [{ name: 'shop' }, 'staging', 'shop-staging'],
    [{ name: 'shop' }, 'production', 'shop'],
    [{ name: 'shop-staging' }, 'staging', 'shop-staging'],
    [{ name: 'shop-staging', env: 'staging' }, 'test', 'shop-test'],
  ] as const) {
    await writeFile('inxt.json', JSON.stringify(file))
    assert.equal(await environmentLabel(undefined, env), label)
  }
})
