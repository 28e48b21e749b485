// Reads the configuration files of a project, in TOML or in JSON with comments.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parse as parseToml } from 'smol-toml'
import { Fault } from '../../base/fault.ts'
import { readOptionalText, readTextFile } from '../../base/io/file.ts'
import { type Infer, parse, type Schema } from '../../base/schema.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'

/** Returns the first of the paths that exists below `root`. */
export function firstExisting(root: string, paths: readonly string[]): string | undefined {
  return paths.find(path => existsSync(join(root, path)))
}

/** `file` is relative to `root`. Faults: config/invalid, config/unreadable. */
export async function readConfig<S extends Schema>(root: string, file: string, schema: S): Promise<Infer<S>> {
  const text = await readTextFile(join(root, file))
  let value: unknown
  try {
    value = file.endsWith('.toml') ? parseToml(text) : parseJsonText(text, keepLastKey)
  } catch (cause) {
    const { message, line } = cause as Error & { line?: number }
    throw new Fault(
      'config/invalid',
      `${file}${line === undefined ? '' : `:${line}`}: ${message.split('\n', 1)[0]}`,
      {
        hint: 'Correct the file, and save it in UTF-8.',
        cause,
      },
    )
  }
  if (Array.isArray(value)) throw new Fault('config/invalid', `${file} must be an object`)
  const config = parse(schema, value, 'config/invalid', file)
  // Decoding turns invalid UTF-8 into this character, which is harmless in comments.
  if (JSON.stringify(config).includes('\ufffd'))
    throw new Fault('config/invalid', `${file} is not in UTF-8: save it in this encoding`)
  return config
}

/** Other hosts take the last of two equal keys, and so does `readConfig`. Call it for a file that was read. */
export async function repeatedKeyNotes(root: string, file: string): Promise<string[]> {
  const notes: string[] = []
  if (/\.jsonc?$/.test(file))
    parseJsonText((await readOptionalText(join(root, file))) ?? '{}', ({ line, what }) =>
      notes.push(`${file}:${line}: ${what}`),
    )
  return notes
}

/** Generated configurations list every kind of binding, most of them as empty lists within objects. */
export function isEmpty(value: unknown): boolean {
  if (typeof value !== 'object' || value === null)
    return value === undefined || value === null || value === false
  return Object.values(value).every(isEmpty)
}
