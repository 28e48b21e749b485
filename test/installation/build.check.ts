// Builds a release and the npm package as docs/installation.md says, on an empty Debian 13 from the last commit.

import assert from 'node:assert/strict'
import { copyFile, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { projectRoot } from '../harness/processes.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { createSystem, onHost, runInSystem } from './empty-system.ts'
import { assertAllFollowed, follow } from './manual.ts'
import { next, raiseVersion, version } from './releases.ts'

enterPrivateNetwork()

const folder = await mkdtemp(join(tmpdir(), 'inxt-installation-'))
const system = join(folder, 'system')
const inFolder = (name: string) => (line: string) => runInSystem(system, `cd /srv/${name}; ${line}`)

async function versionOf(program: string): Promise<string | undefined> {
  return (await runInSystem(system, `${program} --version`)).split(' ')[0]
}

describe('a fresh clone', () => {
  before(async () => {
    await createSystem(system)
    // The manual asks for a newer Node.js and npm than Debian has.
    await runInSystem(system, 'apt-get update; apt-get install libatomic1 npm; npm install -g npm@11')
    await copyFile(process.execPath, join(system, 'usr/local/bin/node'))
    for (const name of ['release', 'pack'])
      await onHost('git', ['clone', '--quiet', '--no-hardlinks', projectRoot, join(system, 'srv', name)])
  })
  after(() => removeFolder(folder))

  test('builds a release that starts, with add-ons that load', async () => {
    await follow('Build a release', inFolder('release'))
    const run = inFolder('release/release')
    assert.equal((await run('sha256sum --check SHA256SUMS')).split('\n').length, 8)
    await run(`dpkg-deb --extract inxt_${version}_amd64.deb /srv/deb`)
    assert.equal(await versionOf('/srv/deb/opt/inxt/package/bin/inxt'), version)
    await inFolder('deb/opt/inxt/package/node_modules')(
      'for file in inxt/native/*.linux-x64.node; do ../node/bin/node --require ./$file --eval 0; done',
    )
  })

  test('is installed with npm from its package', async () => {
    await follow('The npm package', inFolder('pack'), /pack$|tgz/)
    assert.equal(await versionOf('inxt'), version)
    await runInSystem(system, 'npm uninstall -g inxt; test ! -e /usr/local/bin/inxt')
  })

  test('is installed with npm from git, and upgraded with the next package', async () => {
    const run = inFolder('.')
    await follow('The npm package', line => run(line.replace('URL', 'file:///srv/pack')), /git/)
    await follow('The npm package', run, /tgz/)
    assert.equal(await versionOf('inxt'), version)
    await run(`tar -xf release/release/inxt-${version}.tgz`)
    raiseVersion(join(system, 'srv/package'))
    await run(`tar -czf inxt-${next}.tgz package; inxt edge upgrade inxt-${next}.tgz`)
    assert.equal(await versionOf('inxt'), next)
  })
})

test('every command of its sections has run', () => assertAllFollowed('build'))
