// The releases that the suites install: earlier ones, the present one, the next one, and one that serves no HTTPS.

import assert from 'node:assert/strict'
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import packageJson from '../../package.json' with { type: 'json' }
import { previousRelease } from '../earlier-checkout.ts'
import { testCache } from '../tools.ts'

export const { version } = packageJson
const later = (steps: number): string => version.replace(/\d+$/, patch => `${Number(patch) + steps}`)
export const next = later(1)
export const withoutHttps = later(2)
/** Files of the present and the next release, which prepare.ts builds. */
export const releasesFolder = join(testCache, 'installation', 'releases')
export const earlier = { version: '0.10.0', commit: previousRelease }
export const earlierFolder = join(testCache, 'installation', `earlier-${earlier.version}`)
/** The last release whose data is converted. */
export const oldFormat = { version: '0.4.0', commit: '12232fd3' }
export const oldFormatFolder = join(testCache, 'installation', 'earlier')

/** Gives an unpacked npm package another version, which saves a second build. Bundles contain package.json. */
export function raiseVersion(packageFolder: string, to = next): void {
  const field = /(name"?:\s*"inxt",\s*"?version"?:\s*)"[^"]+"/g
  assert.ok(replaceInBundles(packageFolder, field, `$1"${to}"`) > 1, 'No bundle contains the version.')
}

/** Turns an unpacked npm package into the release `withoutHttps`, which drops the TLS handshakes of visitors. */
export function dropHandshakes(packageFolder: string): void {
  const choice = /await certificates\.find\(serverName\)/g
  assert.ok(replaceInBundles(packageFolder, choice, 'void socket.destroy()') > 0, 'No bundle accepts TLS.')
  raiseVersion(packageFolder, withoutHttps)
}

/** Returns the number of changed files. */
function replaceInBundles(packageFolder: string, pattern: RegExp, replacement: string): number {
  const files = globSync(['package.json', 'dist/**/*.{js,cjs,mjs}'], { cwd: packageFolder })
    .map(name => join(packageFolder, name))
    .filter(file => readFileSync(file, 'utf8').match(pattern))
  for (const file of files) {
    const text = readFileSync(file, 'utf8').replace(pattern, replacement)
    // The file may be a hard link to that of another release.
    rmSync(file)
    writeFileSync(file, text)
  }
  return files.length
}
