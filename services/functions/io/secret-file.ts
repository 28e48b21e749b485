// Secrets for functions on the author's own machine, from the first of these files that exists: `.dev.vars` or `.env`
// in the folder of the site, or in the current folder. `inxt publish` never publishes files with these names.

import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { readTextFile } from '../../../base/io/file.ts'
import { noSecrets, type SecretValues } from '../options-file.ts'

const names = ['.dev.vars', '.env']

/** Faults: config/unreadable, bytes/too-large. */
export async function readSecretFile(folder: string): Promise<SecretValues> {
  for (const path of [folder, '.'].flatMap(one => names.map(name => join(one, name)))) {
    const text = await readTextFile(path).catch((error: Error) => {
      if ((error.cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') return undefined
      throw error
    })
    if (text !== undefined) return { version: text, values: parseEnv(text) as Record<string, string> }
  }
  return noSecrets
}
