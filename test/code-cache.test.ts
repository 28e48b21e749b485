import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

const launcher = join(import.meta.dirname, '..', 'cli', 'inxt.mjs')

test('compiled code is cached only where no other user can replace it', async () => {
  for (const mode of [0o1777, 0o700]) {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-code-cache-'))
    chmodSync(folder.path, mode)
    // Not even root can create a folder below a file.
    const env = { NODE_COMPILE_CACHE: join(launcher, 'cache'), XDG_CACHE_HOME: folder.path }
    execFileSync(process.execPath, [launcher, 'sites', '--help'], { env })
    assert.equal(existsSync(join(folder.path, 'inxt', 'code')), mode === 0o700)
  }
})
