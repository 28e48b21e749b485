// The secrets that functions get on their author's machine.

import { join } from 'node:path'
import { readOptionalText } from '../../../base/io/file.ts'
import { noSecrets, type SecretValues } from '../../function-files/options-file.ts'
import { parseSecretFile } from '../api/secret-file.ts'

/** Reads `.dev.vars`, or else `.env` and `.env.local`, in the first folder that has any. */
export async function readLocalSecrets(
  folders: readonly string[],
  warn: (error: string) => void,
): Promise<SecretValues> {
  for (const one of folders)
    for (const names of [['.dev.vars'], ['.env', '.env.local']]) {
      const files: Record<string, string>[] = []
      for (const path of names.map(name => join(one, name))) {
        const text = await readOptionalText(path)
        if (text === undefined) continue
        const { values, errors, warnings } = parseSecretFile(text, path)
        for (const error of [...errors, ...warnings]) warn(error)
        files.push(values)
      }
      if (files.length > 0) return { version: JSON.stringify(files), values: Object.assign({}, ...files) }
    }
  return noSecrets
}
