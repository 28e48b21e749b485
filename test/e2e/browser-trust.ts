// Makes Chromium trust the certificate authority of a devnet.

import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ran } from '../harness/processes.ts'

/** A home folder whose certificate store trusts these authorities. */
export async function trusting(folder: string, ...authorities: string[]): Promise<string> {
  const home = join(folder, 'home')
  const store = join(home, '.pki', 'nssdb')
  await mkdir(store, { recursive: true })
  for (const words of [
    ['-N', '--empty-password'],
    ...authorities.map(file => ['-A', '-n', file, '-t', 'C,,', '-i', file]),
  ]) {
    const { code, stderr } = await ran('certutil', [...words, '-d', `sql:${store}`])
    assert.equal(code, 0, stderr)
  }
  return home
}
