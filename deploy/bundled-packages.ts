// The packages whose code is in the bundles, and their licences.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Metafile } from 'esbuild'
import type { BundledProgram } from './bundle-program.ts'

/** Compiled into the contracts, where no bundler sees it. */
const solidityLibrary = 'node_modules/@openzeppelin/contracts'

/** Returns their folders, as package-lock.json names them. Packages that tree shaking removed are left out. */
export function bundledPackages(program: BundledProgram, pages: readonly Metafile[] = []): string[] {
  const inPages = pages
    .flatMap(({ outputs }) => Object.values(outputs))
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .map(([path]) => path)
  const folders = [...program.included, ...inPages].flatMap(
    path => /(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(path)?.[0].slice(0, -1) ?? [],
  )
  return [...new Set(folders), solidityLibrary].sort()
}

export function licenceTexts(root: string, folders: readonly string[]): string {
  return folders.map(folder => licenceText(join(root, folder))).join('\n\n')
}

function licenceText(folder: string): string {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const files = readdirSync(folder).filter(file => /^(licen[cs]e|copying|notice)/i.test(file))
  const texts = files.map(file => readFileSync(join(folder, file), 'utf8').trim())
  return [`${name} ${version} (${license})`, ...texts].join('\n\n')
}
