// Checks the two files of the local authority, without the large library that issues certificates.

import { createPrivateKey, sign, verify, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'

/** Returns undefined if the files are intact, or if one is missing: the authority then creates a new root. */
export function faultOfLocalRoot(folder: string): Fault | undefined {
  const certificateFile = join(folder, 'local-authority.pem')
  let file = certificateFile
  try {
    const root = new X509Certificate(readFileSync(file))
    if (root.verify(root.publicKey)) {
      file = join(folder, 'local-authority.key')
      const signature = sign('sha256', root.raw, createPrivateKey(readFileSync(file)))
      if (verify('sha256', root.raw, root.publicKey, signature)) return undefined
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
  }
  return new Fault('state/broken', `${file} is damaged or unreadable`, {
    hint:
      'Restore it from a backup, on an edge with `sudo inxt edge repair`. ' +
      `Otherwise delete ${certificateFile}, restart, and let browsers trust the new file.`,
  })
}
