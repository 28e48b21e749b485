import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempDisposableSync, readlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

test('the link to Node.js that npm 10 deletes is made again', () => {
  using checkout = mkdtempDisposableSync(join(tmpdir(), 'inxt-prepare-'))
  const modules = join(checkout.path, 'node_modules')
  const script = join(checkout.path, 'deploy', 'prepare.mjs')
  const bin = `node-${process.platform}-${process.arch}/bin`
  for (const name of ['esbuild', 'rolldown', 'typescript', bin])
    mkdirSync(join(modules, name), { recursive: true })
  writeFileSync(join(modules, bin, 'node'), '')
  cpSync(join(import.meta.dirname, 'prepare.mjs'), script)
  writeFileSync(join(checkout.path, 'deploy', 'build.ts'), '')
  for (const run of ['first', 'second']) {
    execFileSync(process.execPath, [script, 'build.ts'])
    assert.equal(readlinkSync(join(modules, '.bin', 'node')), `../${bin}/node`, run)
  }
})
