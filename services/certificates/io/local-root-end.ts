// Warns before the root of the local authority is replaced. It reads the file, because the authority opens on demand.

import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { End } from '../../health/warnings.ts'

const noticeMs = 180 * 86_400_000

export function localRootEnds(folder: string, date: number): End[] {
  const file = join(folder, 'local-authority.pem')
  try {
    const endsAt = new X509Certificate(readFileSync(file)).validToDate.getTime()
    const hint =
      `Delete ${file}, restart the edge, open a site over HTTPS, and let browsers trust the new file. ` +
      'In its last 90 days, any restart replaces the root.'
    return endsAt - date > noticeMs ? [] : [{ name: 'the local authority', endsAt, isNear: true, hint }]
  } catch {
    // The first handshake creates the file, and `faultOfLocalRoot` finds its damage.
    return []
  }
}
