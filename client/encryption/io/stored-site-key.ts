// The keys of encrypted sites in the user's settings folder. They are kept, so that links outlast a publication.

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { fileLimits, readBytes, readJson, writeWhole } from '../../../base/io/file.ts'

const keyFile = v.object({ version: v.literal(1), key: v.pipe(v.string(), v.regex(/^[\w-]{43}$/)) })

const fileOf = (host: string): string => join(settingsFolder(), 'site-keys', `${host}.json`)

export async function hasSiteKey(host: string): Promise<boolean> {
  return (await readBytes(fileOf(host), fileLimits.secret)) !== undefined
}

/** Creates the key if there is none. Faults: state/broken, state/unwritten. */
export async function storedSiteKey(host: string): Promise<Uint8Array> {
  const file = fileOf(host)
  const stored = await readJson(file, fileLimits.secret)
  if (v.is(keyFile, stored)) return Buffer.from(stored.key, 'base64url')
  if (stored !== undefined) {
    throw new Fault('state/broken', `${file} contains no key of a site`, {
      hint: 'Restore the file, or delete it: then readers need a new link.',
    })
  }
  const key = randomBytes(32)
  const text = JSON.stringify({ version: 1, key: key.toString('base64url') })
  await writeWhole(file, `${text}\n`, { file: 0o600, folder: 0o700 })
  return key
}
