// Loads the add-ons of `native/`, which the package contains for x64 and arm64.

import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { wantedAddOn } from './environment-variables.ts'

// Test inputs: native
/** Candidate paths: from a checkout, then from `dist/` of an installed package. */
const folders = ['../../native', '../../../native'].map(path => fileURLToPath(new URL(path, import.meta.url)))

const platform = `${process.platform}-${process.arch}`

export const addOnHint =
  'Serving takes more CPU time. On Linux, install g++ and run `node native/build.mjs` in the folder of the package.'

/** Returns the names of the add-ons that this process cannot load. */
export function missingAddOns(): string[] {
  return ['udp', 'tcp', 'memory'].filter(name => loadAddOn(name) === undefined)
}

/**
 * `name` is such as `udp`; `file` is another build. Undefined with `INXT_NATIVE=off`, if there is none for this
 * machine, or if it was compiled from other sources: after `git pull`, for example, an old add-on would misread its
 * arguments.
 */
export function loadAddOn<AddOn>(name: string, file?: string): AddOn | undefined {
  if (wantedAddOn() === 'off') return undefined
  const require = createRequire(import.meta.url)
  for (const path of file === undefined
    ? folders.map(folder => join(folder, `${name}.${platform}.node`))
    : [file]) {
    try {
      const addOn = require(path) as AddOn & { readonly source: string }
      if (file !== undefined || addOn.source === sourceHash(path)) return addOn
    } catch {
      // Everything works without it.
    }
  }
  return undefined
}

/** The hash must equal that of native/build.mjs. */
function sourceHash(path: string): string {
  const folder = dirname(path)
  const own = basename(path).replace(/\..*/, '.cc')
  const names = readdirSync(folder).filter(name => name === own || name.endsWith('.h'))
  const hash = createHash('sha256')
  for (const name of names.sort()) hash.update(readFileSync(join(folder, name)))
  return hash.digest('hex')
}
