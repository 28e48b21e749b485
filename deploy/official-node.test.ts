import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { addNode, installedNode, nodePath } from '../cli/commands/upgrade/node-runtime.ts'
import { officialNode } from './official-node.ts'

/** Writes a small archive with the layout of an official one, and lists it. Returns its path. */
function publish(folder: string, version: string, arch: string): string {
  const name = `node-v${version}-linux-${arch}`
  const script = `mkdir -p $0/bin; echo $0 >$0/bin/node; echo terms >$0/LICENSE
    tar -czf $0.tar.gz $0; rm -r $0; sha256sum $0.tar.gz >>SHASUMS256.txt`
  execFileSync('sh', ['-ec', script, name], { cwd: folder })
  return join(folder, `${name}.tar.gz`)
}

test('a release gets the program and the licence of an archive in a folder or at a URL', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-node-'))
  for (const arch of ['arm64', 'x64']) publish(folder.path, '26.1.0', arch)
  await using server = createServer(({ url }, response) => response.end(readFileSync(folder.path + url)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  for (const [arch, source] of Object.entries({ arm64: folder.path, x64: url })) {
    const release = join(folder.path, arch)
    const node = await officialNode(source, arch, folder.path)
    assert.equal(node.version, '26.1.0')
    await addNode(node, release)
    assert.equal(readFileSync(join(release, nodePath), 'utf8'), `node-v26.1.0-linux-${arch}\n`)
    assert.equal(readFileSync(join(release, 'node/LICENSE'), 'utf8'), 'terms\n')
  }
})

test('an archive is refused if it is unlisted, old or changed', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-node-'))
  const take = (arch: string) => officialNode(folder.path, arch, folder.path)
  await assert.rejects(take('x64'), { message: /SHASUMS256.txt cannot be read/, hint: /--node/ })
  publish(folder.path, '24.1.0', 'x64')
  await assert.rejects(take('x64'), /needs Node.js 26 or newer, but .* is Node.js 24.1.0/)
  await assert.rejects(take('arm64'), /lists no archive for arm64/)
  appendFileSync(publish(folder.path, '26.1.0', 'arm64'), '\0')
  await assert.rejects(take('arm64'), /does not have the listed hash/)
})

test('an installed Node.js is refused if it is old, or loads libraries of its distribution', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-node-'))
  const program = join(folder.path, 'bin', 'node')
  mkdirSync(join(folder.path, 'bin'))
  const describe = (version: string, build: object) => {
    writeFileSync(program, `#!/bin/sh\necho '${JSON.stringify([program, version, build])}'`, { mode: 0o755 })
    return installedNode(program)
  }
  assert.deepEqual(await describe('26.1.0', { node_shared: false }), { program, version: '26.1.0' })
  await assert.rejects(describe('20.1.0', {}), /needs Node.js 26/)
  await assert.rejects(describe('26.1.0', { node_shared_openssl: true }), /not an official build/)
})
