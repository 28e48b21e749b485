// The releases that the suites install: the present one, the next one, and an earlier one with another data format.

import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import packageJson from '../../package.json' with { type: 'json' }
import { testCache } from '../tools.ts'

export const { version } = packageJson
export const next = version.replace(/\d+$/, patch => `${Number(patch) + 1}`)
export const earlier = { version: '0.4.0', commit: '12232fd3' }
/** Files of the present and the next release, which prepare.ts builds. */
export const releasesFolder = join(testCache, 'installation', 'releases')
export const earlierFolder = join(testCache, 'installation', 'earlier')

/** Gives an unpacked npm package the next version, which saves a second build. Bundles contain package.json. */
export function raiseVersion(packageFolder: string): void {
  const field = /(name"?:\s*"inxt",\s*"?version"?:\s*)"[^"]+"/g
  const files = globSync(['package.json', 'dist/**/*.{js,cjs,mjs}'], { cwd: packageFolder })
    .map(name => join(packageFolder, name))
    .filter(file => readFileSync(file, 'utf8').match(field))
  assert.ok(files.length > 1, 'No bundle contains the version.')
  for (const file of files) writeFileSync(file, readFileSync(file, 'utf8').replace(field, `$1"${next}"`))
}
