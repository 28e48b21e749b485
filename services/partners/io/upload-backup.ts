// Sends an encrypted archive to every edge of a host.

import { stat } from 'node:fs/promises'
import { withoutFault } from '../../../base/fault.ts'
import { type PartnerEdge, partnerApi, partnerLimits } from '../api.ts'
import { genuineLabels, labelFor } from '../backups/backup-label.ts'
import { PartnerKey } from '../partner-key.ts'
import { callPartner, type PartnerWire } from '../partner-wire.ts'
import type { Owned } from '../partnerships.ts'
import { partOf, sha256Of } from './backup-files.ts'

/** After the last part, the host flushes and hashes the whole file. */
const timeoutMs = 300_000

/** Throws the Fault of an edge that fails, after the others have got the backup. */
export async function uploadBackup(
  wire: PartnerWire,
  { seed, edges, lastNumber }: Pick<Owned, 'seed' | 'edges'> & { readonly lastNumber: number },
  file: string,
  createdAt: number,
): Promise<void> {
  const key = new PartnerKey(seed)
  const { size: bytes } = await stat(file)
  const sha256 = await sha256Of(file)
  const lists = edges.map(edge => genuineLabels(key, callPartner(wire, edge, partnerApi.backups, { key })))
  const stored = await Promise.all(lists.map(list => list.catch(withoutFault)))
  const number = 1 + Math.max(lastNumber, ...stored.map(labels => labels?.[0]?.number ?? 0))
  const label = labelFor(key, { number, createdAt, bytes, sha256 })
  const upload = async (edge: PartnerEdge): Promise<void> => {
    for (let offset = 0; offset < bytes; offset += partnerLimits.partBytes) {
      const body = { label, offset, part: await partOf(file, offset) }
      await callPartner(wire, edge, partnerApi.writeBackup, { key, body, timeoutMs })
    }
  }
  // An edge that has not listed its backups may have higher numbers.
  const uploads = edges.map((edge, i) => lists[i]!.then(() => upload(edge)))
  await Promise.allSettled(uploads)
  await Promise.all(uploads)
}
