// `npm run test:long -- platforms`: checks the program on what is too large for CI. It needs root and the registries of
// npm and conda-forge.
//
//   npm run test:long -- platforms [--reuse] [--prepare-only] [CHECK…]

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { archiveFor, clusterPrograms, downloads, giteaProgram } from './downloads.ts'

const { values, positionals } = parseArgs({
  options: { reuse: { type: 'boolean' }, 'prepare-only': { type: 'boolean' } },
  allowPositionals: true,
})

function run(program: string, ...words: string[]): void {
  const { status } = spawnSync(program, words, { cwd: downloads, stdio: 'inherit' })
  if (status !== 0) process.exit(status ?? 1)
}

function bundle(arch: string): void {
  if (values.reuse && existsSync(archiveFor(arch))) return
  run(process.execPath, join(import.meta.dirname, '../../deploy/bundle.ts'), '--arch', arch)
}

const preparations: Record<string, () => void> = {
  hardhat() {
    if (values.reuse && existsSync(join(downloads, 'node_modules', 'hardhat'))) return
    writeFileSync(join(downloads, 'package.json'), '{ "type": "module" }')
    const packages = ['hardhat@3.18.0', '@safe-global/safe-contracts@1.4.1-2']
    run('npm', 'install', '--no-audit', '--no-fund', '--ignore-scripts', '--legacy-peer-deps', ...packages)
  },
  systemd: () => bundle(process.arch),
  restart: () => bundle(process.arch),
  hosting: () => bundle(process.arch),
  applications() {
    bundle(process.arch)
    if (values.reuse && existsSync(giteaProgram)) return
    run(
      'micromamba',
      'create',
      '--yes',
      '--prefix',
      join(giteaProgram, '../..'),
      '-c',
      'conda-forge',
      'gitea=1.25',
    )
  },
  arm64: () => bundle('arm64'),
  kubernetes() {
    if (values.reuse && existsSync(clusterPrograms)) return
    const packages = [
      ...['server', 'node', 'client'].map(part => `kubernetes-${part}=1.34`),
      'etcd',
      'coredns',
    ]
    run(
      'micromamba',
      'create',
      '--yes',
      '--prefix',
      join(clusterPrograms, '..'),
      '-c',
      'conda-forge',
      ...packages,
    )
  },
}

mkdirSync(downloads, { recursive: true })
for (const name of positionals.length > 0 ? positionals : Object.keys(preparations)) {
  if (!Object.hasOwn(preparations, name))
    throw new Error(`${name}: use ${Object.keys(preparations).join(', ')}`)
  preparations[name]!()
  if (!values['prepare-only']) run(process.execPath, join(import.meta.dirname, `${name}.check.ts`))
}
