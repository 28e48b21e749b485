// Builds the files of a release: the npm package, an archive, a Debian package and an SBOM for each architecture, the
// files for Compose and Kubernetes, and SHA256SUMS. `npm run bundle` builds only one archive, which the Ansible role
// and the container image install.
//
//   npm run release -- [--arch x64|arm64] [--node FOLDER|URL] [--out FOLDER]
//   npm run bundle -- [--arch x64|arm64] [--node FOLDER|URL] [--out FOLDER]
//
// An archive gets the Node.js that runs this script. For the other architecture, or with --node, it gets the one of an
// official archive.

import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { isFault } from '../base/fault.ts'
import { assembleRelease } from '../cli/commands/upgrade/assemble-release.ts'
import { installedNode, type NodeRuntime } from '../cli/commands/upgrade/node-runtime.ts'
import packageJson from '../package.json' with { type: 'json' }
import { packContainerFiles } from './container-files.ts'
import { packDebian } from './debian-package.ts'
import { officialNode } from './official-node.ts'
import { releaseSbom } from './sbom.ts'

const { values } = parseArgs({
  options: {
    arch: { type: 'string' },
    node: { type: 'string' },
    out: { type: 'string' },
    release: { type: 'boolean' },
  },
})
const { version } = packageJson
const root = join(import.meta.dirname, '..')
const out = resolve(values.out ?? (values.release ? 'release' : '.'))
const supported = ['x64', 'arm64']
const architectures = values.release && !values.arch ? supported : [values.arch ?? process.arch]

function fail(message: string): never {
  console.error(message)
  process.exit(1)
}

if (!supported.includes(architectures[0]!)) fail(`--arch ${architectures[0]}: use x64 or arm64`)
if (values.release && spawnSync('dpkg-deb', ['--version']).error)
  fail('A release needs dpkg-deb. `npm run bundle` builds the archive without it.')
const addOns = [join(root, 'native', 'build.mjs'), '--require']
if (architectures.some(arch => arch !== process.arch)) addOns.push('--all')
if (spawnSync(process.execPath, addOns, { stdio: 'inherit' }).status !== 0)
  fail(`Install the compiler. \`npm run release -- --arch ${process.arch}\` needs only g++.`)

const work = mkdtempSync(join(tmpdir(), 'inxt-bundle-'))

function nodeFor(arch: string): Promise<NodeRuntime> {
  if (arch === process.arch && values.node === undefined) return installedNode(process.execPath)
  return officialNode(values.node ?? `https://nodejs.org/dist/${process.version}`, arch, work)
}

try {
  const nodes = new Map<string, NodeRuntime>()
  for (const arch of architectures) nodes.set(arch, await nodeFor(arch))
  const files = join(work, 'files')
  mkdirSync(files)
  execFileSync('npm', ['pack', '--pack-destination', files], { cwd: root, stdio: 'inherit' })
  const tarball = join(files, `inxt-${version}.tgz`)
  for (const [arch, node] of nodes) {
    const name = `inxt-${version}-linux-${arch}`
    await assembleRelease(tarball, join(work, name), arch, node)
    const rights = ['--owner=0', '--group=0', '--mode=u=rwX,go=rX']
    execFileSync('tar', [...rights, '-czf', join(files, `${name}.tar.gz`), '-C', work, name])
    if (values.release) {
      const sbom = releaseSbom(join(work, name), node.version)
      writeFileSync(join(files, `${name}.cdx.json`), JSON.stringify(sbom, null, 2))
      packDebian(join(work, name), version, arch, files)
    }
    rmSync(join(work, name), { recursive: true })
  }
  if (values.release) {
    packContainerFiles(version, files)
    writeFileSync(join(files, 'SHA256SUMS'), execFileSync('sha256sum', readdirSync(files), { cwd: files }))
  } else rmSync(tarball)
  mkdirSync(out, { recursive: true })
  for (const name of readdirSync(files)) {
    copyFileSync(join(files, name), join(out, name))
    console.log(join(out, name))
  }
} catch (error) {
  if (!isFault(error)) throw error
  console.error(error.lines().join('\n'))
  process.exitCode = 1
} finally {
  rmSync(work, { recursive: true, force: true })
}
