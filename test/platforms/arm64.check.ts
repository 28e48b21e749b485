// The release archive for arm64 under qemu: its Node.js loads both add-ons, and they answer dig and curl.
//
// It needs Debian's qemu-user and g++-aarch64-linux-gnu, which brings the C libraries. Its Node.js comes from
// nodejs.org, or from the folder in INXT_NODE_ARCHIVES, which is passed to `npm run bundle` as --node.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { isIPv4 } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { packageIn } from '../../cli/commands/upgrade/assemble-release.ts'
import { nodePath } from '../../cli/commands/upgrade/node-runtime.ts'
import { digShort } from '../e2e/tools.ts'
import { ran, until } from '../harness/processes.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { archiveFor, releaseName } from './downloads.ts'

enterPrivateNetwork()

test('the archive for arm64 serves with its add-ons', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-arm64-'))
  t.after(() => removeFolder(folder))
  assert.equal((await ran('tar', ['-xzf', archiveFor('arm64'), '-C', folder])).code, 0)
  const release = join(folder, releaseName('arm64'))
  const node = ['-L', '/usr/aarch64-linux-gnu', join(release, nodePath)]
  const serve = (...words: string[]): (() => Promise<string>) => {
    const program = [...node, join(packageIn(release), 'cli/inxt.mjs'), 'serve', ...words]
    const child = spawn('qemu-aarch64', program, { stdio: 'inherit' })
    t.after(() => void child.kill('SIGKILL'))
    return () => readFile(`/proc/${child.pid}/maps`, 'utf8')
  }

  await writeFile(join(folder, 'zone'), '@ 60 SOA ns mail 1 1 1 1 1\n@ 60 NS ns.example.\n@ 60 A 192.0.2.1\n')
  const dnsMaps = serve('dns', `example.org=${join(folder, 'zone')}`)
  const answer = await until('DNS answers', 180_000, async () =>
    (await digShort('127.0.0.1', 5300, 'example.org')).find(isIPv4),
  )
  assert.equal(answer, '192.0.2.1')
  assert.match(await dnsMaps(), /udp\.linux-arm64\.node/)

  const bytes = randomBytes(3_000_000)
  await mkdir(join(folder, 'site'))
  await writeFile(join(folder, 'site/large.bin'), bytes)
  const httpMaps = serve('files', join(folder, 'site'))
  await until('HTTP answers', 180_000, async () => (await fetch('http://127.0.0.1:8080/')).status)
  for (let i = 0; i < 3; i++) {
    const response = await fetch('http://127.0.0.1:8080/large.bin', {
      headers: { 'accept-encoding': 'identity' },
    })
    assert.ok(bytes.equals(await response.bytes()))
  }
  assert.match(await httpMaps(), /tcp\.linux-arm64\.node/)
})
