// What a restore gets from the partners' copies of zones and sites, before its edge starts. It changes nothing there.

import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { targetOf } from '../../../base/api/route.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { readBytes, writeWhole } from '../../../base/io/file.ts'
import { listed } from '../../../base/text/counted.ts'
import { blockBytesMax } from '../../../content/dag/block.ts'
import { formatCid, inlineBytes, parseCid } from '../../../content/dag/cid.ts'
import { walk } from '../../../content/dag/walk-blocks.ts'
import { blockPathOf } from '../../../content/io/block-files.ts'
import { partnerApi } from '../../partners/api.ts'
import { genuineLabels } from '../../partners/backups/backup-label.ts'
import { itemKey, itemsIn, openNote } from '../../partners/copy-notes.ts'
import { PartnerKey } from '../../partners/partner-key.ts'
import { askAny, callPartner, downloadBlock, type PartnerWire } from '../../partners/partner-wire.ts'
import type { Owned, Partnerships } from '../../partners/partnerships.ts'

/** The partnerships in a backup. */
export interface SavedPartners {
  readonly active: readonly Owned[]
  readonly rowOf: Partnerships['sent']
}

/** Adds the blocks of a version that `data` lacks, and returns whether it is whole. */
export async function completeVersion(wire: PartnerWire, saved: SavedPartners, data: string, root: string) {
  const sources = saved.active.map(({ seed, edges }) => ({ key: new PartnerKey(seed), edges }))
  const visit = async (cid: CID): Promise<Uint8Array> => {
    const path = blockPathOf(join(data, 'blocks'), formatCid(cid))
    const stored = inlineBytes(cid) ?? (await readBytes(path, blockBytesMax))
    if (stored !== undefined) return stored
    const target = targetOf(partnerApi.block, { params: { cid: `${cid}` } })
    for (const { key, edges } of sources) {
      const block = await downloadBlock(wire, edges, cid, { key, target }).catch(withoutFault)
      if (block === undefined) continue
      await writeWhole(path, block.bytes)
      return block.bytes
    }
    throw new Fault('content/missing', `no partner delivers ${cid}`)
  }
  try {
    await walk({ root: parseCid(root), visit, blocksMax: Number.POSITIVE_INFINITY, windowBlocks: 8 })
    return true
  } catch (error) {
    if (!isFault(error) || ['store/full', 'state/unwritten'].includes(error.code)) throw error
    return false
  }
}

/** Returns a sentence for each thing that a partner has got after a backup that was made at `createdAt`. */
export async function newerAtPartners(
  wire: PartnerWire,
  { active, rowOf }: SavedPartners,
  createdAt = Number.POSITIVE_INFINITY,
) {
  const notesOf = async ({ id, name, seed, edges }: Owned): Promise<string[]> => {
    const key = new PartnerKey(seed, rowOf(id, 'first seed')?.content)
    const holdings = await askAny(edges, edge =>
      callPartner(wire, edge, partnerApi.sync, { key, body: {} }),
    ).catch(withoutFault)
    const [label] =
      (await askAny(edges, edge =>
        genuineLabels(new PartnerKey(seed), callPartner(wire, edge, partnerApi.backups, { key })),
      ).catch(withoutFault)) ?? []
    const newer = itemsIn(holdings)
      .filter(copy => {
        const sent = copy.held && openNote(key, copy, copy.held)
        return (sent?.version ?? 0) > (rowOf(id, itemKey(copy))?.version ?? 0)
      })
      .map(copy => `the ${itemKey(copy)}`)
    return [
      (label?.createdAt ?? 0) > createdAt &&
        `${name} has a newer backup, which \`inxt edge restore --partner ${name}\` would take.`,
      holdings === undefined && `${name} may have newer sites and records. \`inxt partner list\` names them.`,
      newer.length > 0 &&
        `Newer at ${name}: ${listed(newer)}. When the edge runs, take them with: inxt partner take ${id}`,
    ].filter(note => note !== false)
  }
  return (await Promise.all(active.map(notesOf))).flat()
}
