// The keys of encrypted sites in the user's settings folder. They are kept, so that links outlast a publication.

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { fileLimits, readBytes, readJson, writeWhole } from '../../../base/io/file.ts'
import type { SiteKey } from '../site-key.ts'

const keyFile = v.object({ version: v.literal(1), key: v.pipe(v.string(), v.regex(/^[\w-]{43}$/)) })

export const siteKeyFile = (host: string): string => join(settingsFolder(), 'site-keys', `${host}.json`)

export async function hasSiteKey(host: string): Promise<boolean> {
  return (await readBytes(siteKeyFile(host), fileLimits.secret)) !== undefined
}

/** Returns undefined if this machine has no key. Fault state/broken. */
export async function storedSiteKey(host: string): Promise<SiteKey | undefined> {
  const file = siteKeyFile(host)
  const stored = await readJson(file, fileLimits.secret)
  if (stored === undefined) return undefined
  if (v.is(keyFile, stored)) return { key: Buffer.from(stored.key, 'base64url') }
  throw new Fault('state/broken', `${file} contains no site key`, {
    hint: 'Restore the file, or publish with --new-key: then visitors need a new link.',
  })
}

/** The former key is kept beside the new one, because it still opens the earlier versions. */
export function newSiteKey(host: string): SiteKey {
  const key = randomBytes(32)
  const store = async (): Promise<void> => {
    const file = siteKeyFile(host)
    const modes = { file: 0o600, folder: 0o700 }
    const former = await readBytes(file, fileLimits.secret)
    if (former !== undefined) await writeWhole(`${file}.until-${Date.now()}`, former, modes)
    await writeWhole(file, `${JSON.stringify({ version: 1, key: key.toString('base64url') })}\n`, modes)
  }
  return { key, store }
}
