// `node test/platforms/prepare.ts CHECK`: builds and downloads what a check of this folder needs, unless it is there.
// The checks themselves cannot reach a registry.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { root } from '../groups.ts'
import { prepareOnce, sourceState } from '../prepared-files.ts'
import {
  archiveFor,
  baseImage,
  clusterPrograms,
  composeProgram,
  dockerFolder,
  downloads,
  giteaProgram,
} from './downloads.ts'

/** Runs a command, unless it has made `path` before, with the same words and `input`. */
async function make(path: string, [program, ...words]: readonly string[], input = ''): Promise<void> {
  const run = () => execFileSync(program!, words, { cwd: downloads, stdio: 'inherit' })
  await prepareOnce(path, words.join() + input, run)
}

function bundle(arch: string): Promise<void> {
  const command = [process.execPath, join(root, 'deploy', 'bundle.ts'), '--arch', arch]
  const archives = process.env['INXT_NODE_ARCHIVES']
  if (archives && arch !== process.arch) command.push('--node', resolve(archives))
  return make(archiveFor(arch), command, sourceState())
}

function installFromConda(prefix: string, packages: readonly string[]): Promise<void> {
  const channel = ['--override-channels', '-c', 'conda-forge']
  return make(prefix, ['micromamba', 'create', '-qy', '-p', prefix, ...channel, ...packages])
}

async function installDocker(): Promise<void> {
  const unpack = `mkdir -p "$0"; cd "$0"; apt-get download docker.io containerd tini
    for file in *.deb; do dpkg-deb --extract "$file" .; rm "$file"; done`
  await make(dockerFolder, ['sh', '-ec', unpack, dockerFolder])
  await installFromConda(join(composeProgram, '../..'), ['docker-compose=5'])
  const recipe = readFileSync(join(root, 'deploy/container/Containerfile'), 'utf8')
  const packages = /PACKAGES="(.*)"/.exec(recipe)![1]
  await make(baseImage, ['mmdebstrap', '--variant=essential', `--include=${packages}`, 'bookworm', baseImage])
}

function installKubernetes(): Promise<void> {
  const kubernetes = ['server', 'node', 'client'].map(part => `kubernetes-${part}=1.34`)
  return installFromConda(join(clusterPrograms, '..'), [...kubernetes, 'etcd', 'coredns'])
}

const preparations: Record<string, () => Promise<void>> = {
  hardhat() {
    const manifest = join(downloads, 'package.json')
    if (!existsSync(manifest)) writeFileSync(manifest, '{ "type": "module" }')
    const packages = ['hardhat@3.18.0', '@safe-global/safe-contracts@1.4.1-2']
    const options = ['--no-audit', '--no-fund', '--ignore-scripts', '--legacy-peer-deps']
    return make(join(downloads, 'node_modules'), ['npm', 'install', ...options, ...packages])
  },
  systemd: () => bundle(process.arch),
  restart: () => bundle(process.arch),
  upgrade: () => bundle(process.arch),
  hosting: () => bundle(process.arch),
  async applications() {
    await bundle(process.arch)
    await installFromConda(join(giteaProgram, '../..'), ['gitea=1.25'])
  },
  arm64: () => bundle('arm64'),
  kubernetes: installKubernetes,
  async 'kubernetes-edges'() {
    await installKubernetes()
    await installDocker()
    await bundle(process.arch)
  },
  async compose() {
    await installDocker()
    execFileSync(process.execPath, [join(root, 'test/installation/prepare.ts'), '--earlier'], {
      stdio: 'inherit',
    })
  },
}

const check = process.argv[2] ?? ''
if (!Object.hasOwn(preparations, check))
  throw new Error(`Name one of ${Object.keys(preparations).join(', ')}.`)
mkdirSync(downloads, { recursive: true })
await preparations[check]!()
