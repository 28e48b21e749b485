// Finds the values without which the code that runs before files may admit everybody.
//
// The usual checks begin with `if (!env.PASSWORD) return next()`, or compare a missing cookie with a missing value. At
// the former host such a value was set in a dashboard, but a new site and its previews lack it.

import { readTextFile } from '../../base/io/file.ts'
import { withoutTypes } from '../../content/io/bundle-functions.ts'

/** Matches code that may deny visitors access. */
const checksVisitors =
  /\b40[134]\b|auth(?!or(?!i[sz]))|cookie|jwt|redirect|login|pass(word|wd|phrase|code)|[._]pass\b/i
/** Names that suggest a credential, which is required even if the code has a default. */
const credential = /(^|_)(PASS(WORD|WD|PHRASE|CODE)?|SECRET|TOKEN|KEY|PIN|AUTH)S?(_|$)/i
const harmless = /^(ASSETS|KV|NODE_ENV|DEBUG|LOG_LEVEL)$/

/** A value that is used as an object throws an error while it is missing, and so admits nobody. */
const member =
  /(?<!meta\.)\benv(?:\??\.([A-Za-z_]\w*)\b|(?:\?\.)?\["([A-Za-z_]\w*)"\])(?![.(])( (?:\?\?|\|\|) (?:"[^"]|\d))?/g
const destructured = /\{([^{}]*)\} = (?:\w+\.)?env\b(?!\.)|\benv: \{([^{}]*)\}/g
const binding = /(?:^|,)\s*([A-Za-z_]\w*)(?:: \w+)?( = (?:"[^"]|\d))?/g
const sourceBytesMax = 16 * 1024 * 1024

/** `sources` are a guard and the project's files that it imports. Faults: config/invalid, config/unreadable. */
export async function valuesOfGuard(sources: readonly string[]): Promise<string[]> {
  const modules = sources.filter(path => /\.[cm]?[jt]sx?$/.test(path))
  // The patterns expect the quotes and spaces that the bundler writes.
  const texts = modules.map(async path => withoutTypes(await readTextFile(path, sourceBytesMax), path))
  const code = (await Promise.all(texts)).join('\n')
  if (!checksVisitors.test(code)) return []
  const reads = Array.from(code.matchAll(member), ([, dotted, quoted, usual]) => [dotted ?? quoted, usual])
  for (const [, assigned, parameter] of code.matchAll(destructured))
    for (const [, name, usual] of (assigned ?? parameter)!.matchAll(binding)) reads.push([name, usual])
  const isNeeded = (name: string, hasDefault: boolean): boolean =>
    credential.test(name) || !(hasDefault || harmless.test(name))
  return reads.flatMap(([name, usual]) => (isNeeded(name!, usual !== undefined) ? name! : []))
}
