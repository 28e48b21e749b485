import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { dataLabel, environmentLabel, mainLabel, siteLabel } from './read-project.ts'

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
    assert.equal(await dataLabel(undefined, { env }), label)
  }
  await writeFile('inxt.json', '{ "name": "shop" }')
  assert.equal(await dataLabel(undefined, { env: 'staging', preview: true }), 'shop')
  await assert.rejects(dataLabel(undefined, { env: '' }), /--env is empty/)
  t.after(() => void delete process.env['CLOUDFLARE_ENV'])
  process.env['CLOUDFLARE_ENV'] = 'staging'
  assert.equal(await dataLabel(undefined, {}), 'shop-staging')
  assert.equal(await dataLabel(undefined, { env: 'production' }), 'shop')
  assert.deepEqual(
    [await siteLabel(undefined), await siteLabel('shop'), await mainLabel(undefined)],
    ['shop-staging', 'shop', 'shop'],
  )
  await rm('inxt.json')
  await assert.rejects(dataLabel('shop', { env: 'staging' }), { hint: /Name shop-staging/ })
  assert.equal(await dataLabel('shop-staging', { env: 'staging' }), 'shop-staging')
})
