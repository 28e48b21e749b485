import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { installPinned, runtimeVersion as version } from './optional-packages.ts'
import { replaceEnvironment } from './testing-environment.ts'

test('a registry cannot replace a pinned package, and one that is down is named as the cause', async t => {
  const name = '@cloudflare/workerd-linux-64'
  const folder = await mkdtemp(join(tmpdir(), 'inxt-pinned-'))
  t.after(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'package'))
  await writeFile(join(folder, 'package', 'package.json'), JSON.stringify({ name, version }))
  const other = execFileSync('tar', ['-czC', folder, 'package'])
  const registry = createServer(({ url, headers }, response) => {
    const versions = { [version]: { name, version, dist: { tarball: `http://${headers.host}/other.tgz` } } }
    response.end(url!.endsWith('.tgz') ? other : JSON.stringify({ name, versions }))
  })
  await once(registry.listen(0, '127.0.0.1'), 'listening')
  t.after(() => registry.close())
  const restore = replaceEnvironment({
    PATH: process.env['PATH'],
    HOME: folder,
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
  })
  t.after(restore)
  const prefix = join(folder, 'installed')
  await assert.rejects(installPinned([name], prefix), /does not have the expected hash/)
  registry.close()
  await assert.rejects(installPinned([name], prefix), /the registry cannot be reached \(ECONNREFUSED\)/)
  assert.ok(!existsSync(prefix))
})
