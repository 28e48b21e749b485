// Makes Chromium trust the certificate authority of a devnet.

import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ran } from './devnet.ts'

/** A home folder whose certificate store trusts this authority. */
export async function trusting(folder: string, authority: string): Promise<string> {
  const home = join(folder, 'home')
  const store = join(home, '.pki', 'nssdb')
  await mkdir(store, { recursive: true })
  for (const words of [
    ['-N', '--empty-password'],
    ['-A', '-n', 'devnet', '-t', 'C,,', '-i', authority],
  ]) {
    const { code, stderr } = await ran('certutil', [...words, '-d', `sql:${store}`])
    assert.equal(code, 0, stderr)
  }
  return home
}
