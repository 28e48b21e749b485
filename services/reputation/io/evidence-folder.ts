// Keeps evidence against edges that signed wrong data, as files that `inxt edge report` sends to the contract.

import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { toHex } from '../../../base/bytes.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { sha256Code } from '../../../content/dag/hash-functions.ts'
import { writeEvidence } from '../../../registry-contract/proofs/evidence-file.ts'
import { servedRoot, statementSigner } from '../../../registry-contract/proofs/served-block-statement.ts'
import type { ChainPart } from '../../chain/chain-part.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { LiveEdge } from '../../live-edges.ts'
import { readStatement } from '../statement-header.ts'

/** One file is enough to take a stake, so more files are of little use. */
const filesMax = 32

/** Resolves to the file, or to undefined if the statement does not prove that the edge signed these bytes. */
export type KeepEvidence = (
  edge: LiveEdge,
  cid: CID,
  bytes: Uint8Array,
  header: string,
) => Promise<string | undefined>

export function createEvidenceFolder(
  { folder, log, meter }: Pick<EdgeContext, 'folder' | 'log' | 'meter'>,
  { addresses }: Pick<ChainPart, 'addresses'>,
): KeepEvidence {
  const evidenceFolder = join(folder, 'evidence')
  const domain = { chainId: addresses.chainId, policy: addresses.contracts.SlashPolicy.address }
  return async ({ peerKey, owner, operatorKey, address }, cid, bytes, header) => {
    const signed = readStatement(header)
    const served = servedRoot(bytes)
    // The contract can verify only SHA-256.
    if (cid.multihash.code !== sha256Code) return undefined
    if (signed === undefined || signed.root !== served.root) return undefined
    const { signature, ...rest } = signed
    const digest = `0x${toHex(cid.multihash.digest)}`
    const statement = { peerKey, digest, length: bytes.length, ...rest }
    if (statementSigner(statement, domain, signature) !== operatorKey.toLowerCase()) return undefined
    await mkdir(evidenceFolder, { recursive: true })
    if ((await readdir(evidenceFolder)).length >= filesMax) return undefined
    const file = join(evidenceFolder, `${peerKey.slice(2, 18)}-${signed.servedAt}.json`)
    await writeWhole(file, writeEvidence({ ...domain, owner, statement, signature, bytes }))
    meter.count('reputation.evidence')
    log.warn({ edge: address, file }, 'an edge signed wrong data: `inxt edge report FILE` slashes its stake')
    return file
  }
}
