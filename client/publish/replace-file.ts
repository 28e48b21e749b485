// Publishes a new version of a site in which one small file is another one. The other files stay where they are, so the
// caller needs none of them.

import { Fault } from '../../base/fault.ts'
import { type Block, blockOf } from '../../content/dag/block.ts'
import { buildDirectory } from '../../content/dag/build-dag.ts'
import { formatCid, parseCid, rawCodec } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import { ownName } from './point-name.ts'
import { type LiveVersion, openSession, type SessionOptions } from './publication-session.ts'
import { copiesCheck } from './store-copies.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'

export interface ReplaceRequest extends SessionOptions {
  /** Name without the suffix. */
  readonly name: string
  /** CID of the current version. */
  readonly root: string
  /** Name of a file directly in the root folder. */
  readonly file: string
  readonly bytes: Uint8Array
}

/** Faults: name/*, content/*, publish/*, chain/*, net/unreachable. */
export async function replaceFile(request: ReplaceRequest): Promise<LiveVersion & { readonly root: string }> {
  const { name, file } = request
  const before = parseCid(request.root)
  await using session = await openSession(request, name)
  const node = decodeNode(before, await session.blocks.get(before))
  if (node.kind !== 'directory') throw new Fault('content/unsupported', `${request.root} is not a folder`)
  const blocks = new Map<string, { bytes: number; from: Block }>()
  const add = (block: Block): void =>
    void blocks.set(formatCid(block.cid), { bytes: block.bytes.length, from: block })
  const changed = blockOf(rawCodec, request.bytes)
  add(changed)
  const entry = { name: file, cid: changed.cid, totalBytes: changed.bytes.length }
  const { cid } = await buildDirectory([...node.links.filter(link => link.name !== file), entry], add)
  const { account, confirm, steps } = session
  const owned = await ownName(account, name, cid, confirm, steps)
  const root = formatCid(cid)
  const upload = async () =>
    uploadMissingBlocks(session, { root: cid, blocks }, await signGrant(account.wallet, name, root))
  await upload()
  return { root, ...(await session.goLive(owned, cid, copiesCheck(session, root, upload))) }
}
