import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Fault } from '../../../../base/fault.ts'
import { optionalPackages } from '../../../../base/io/optional-packages.ts'
import { replaceEnvironment } from '../../../../base/io/testing-environment.ts'
import { installRuntime, requireRuntime } from './sandbox.ts'

test('a failed installation of the runtime is reported, without paths of the machine', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-runtime-'))
  const { names } = optionalPackages.workerd
  t.after(() => {
    Object.assign(optionalPackages.workerd, { names })
    return rm(folder, { recursive: true })
  })
  // A checkout has the runtime for its own processor only. This PATH has no npm.
  const other = `@cloudflare/workerd-linux-${process.arch === 'x64' ? 'arm64' : '64'}`
  Object.assign(optionalPackages.workerd, { names: [other] })
  t.after(replaceEnvironment({ PATH: folder, XDG_CACHE_HOME: folder }))

  assert.throws(requireRuntime, { hint: /when a function is first called/ })
  await assert.rejects(installRuntime(), /npm is not in PATH/)
  assert.throws(requireRuntime, (fault: Fault) => {
    const page = fault.responseLines().join(' ')
    assert.match(page, /installation with npm failed.*restart the edge.*docs\/operating\/restarts\.md/)
    return !page.includes(folder)
  })
})
