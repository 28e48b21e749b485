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

/** Files with the unchanged text of each licence, for the packages that only name theirs. */
const standardTexts: Readonly<Record<string, string>> = {
  'Apache-2.0': 'node_modules/@kubernetes/client-node/LICENSE',
  MIT: 'LICENSE',
  'MPL-2.0': 'node_modules/@ethereumjs/block/LICENSE',
}
/** Shorter files only link to a licence. */
const textLengthMin = 400
/** Not bundled, but installed for functions, and without a licence file of its own. */
const runtime = 'node_modules/workerd'
const dataCredits = `Data under CC BY 4.0, https://creativecommons.org/licenses/by/4.0/
The centres of countries are computed from the towns of GeoNames, https://www.geonames.org
IP Geolocation by DB-IP, https://db-ip.com`

/** Throws if a package has neither a text nor a licence of `standardTexts`. */
export function licenceTexts(root: string, folders: readonly string[]): string {
  const ofPackages = [...folders, runtime].map(folder => licenceText(join(root, folder)))
  const standard = Object.entries(standardTexts).map(([id, file]) => {
    const text = readFileSync(join(root, file), 'utf8').replace(
      /^Copyright \(c\) .*/m,
      'Copyright as stated above',
    )
    return `Standard text of ${id}\n\n${text.trimEnd()}`
  })
  return `${[dataCredits, ...ofPackages, ...standard].join('\n\n')}\n`
}

function licenceText(folder: string): string {
  const { name, version, license, author, repository } = JSON.parse(
    readFileSync(join(folder, 'package.json'), 'utf8'),
  )
  const files = readdirSync(folder).filter(file => /^(licen[cs]e|copying|notice)/i.test(file))
  const texts = files.map(file => readFileSync(join(folder, file), 'utf8').trim())
  const parts = [`${name} ${version} (${license})`, ...texts]
  if (texts.join('').length >= textLengthMin) return parts.join('\n\n')
  if (!`${license}`.split(' OR ').every(id => id in standardTexts))
    throw new Error(`${name} has no text of its licence ${license}: add one to deploy/bundled-packages.ts`)
  const holder = author ? `${author.name ?? author} and the other authors` : 'the authors'
  const source = repository ? `, ${repository.url ?? repository}` : ''
  const notice = `Copyright (c) ${holder} of ${name}${source}\nThe text of ${license} is at the end of this file.`
  return [...parts, notice].join('\n\n')
}
