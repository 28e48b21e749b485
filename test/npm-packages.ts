// Packages of npm that only a long suite or a benchmark needs, and that are therefore no dependencies.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withRegistries } from './private-network.ts'
import { testCache } from './tools.ts'

/** Installs the packages unless they are there, and returns the folder that has their node_modules. */
export function installNpmPackages(name: string, packages: readonly string[]): string {
  const folder = join(testCache, 'packages', name)
  const listFile = join(folder, 'installed.txt')
  if (existsSync(listFile) && readFileSync(listFile, 'utf8') === packages.join()) return folder
  mkdirSync(folder, { recursive: true })
  const options = ['--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund']
  execFileSync(...withRegistries('npm', ['install', ...options, ...packages]), { stdio: ['ignore', 2, 2] })
  writeFileSync(listFile, packages.join())
  return folder
}
