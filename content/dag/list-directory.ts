// Lists the entries of a directory, sharded or not.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { formatCid } from './cid.ts'
import { decodeNode, deeperShard, type Link, type Node } from './decode-node.ts'
import type { GetBlock } from './resolve-path.ts'
import { labelLength, levelsOf } from './sharded-directory.ts'

/**
 * Entries of a basic directory in the order of their names, of a sharded one in the order of its slots. Throws
 * `content/unsupported` unless `cid` is a directory, `bytes/too-large` after `entriesMax`, and what `get` throws.
 * `skips` leaves out links of the top node: entries, or whole shards.
 */
export async function* listDirectory(
  get: GetBlock,
  cid: CID,
  options: { entriesMax: number; skips?: (link: Link) => boolean },
): AsyncGenerator<Link> {
  const node = decodeNode(cid, await get(cid))
  if (node.kind !== 'directory' && node.kind !== 'shard') {
    throw new Fault('content/unsupported', `${formatCid(cid)} is not a directory`)
  }
  const { skips } = options
  const links = skips === undefined ? node.links : node.links.filter(link => !skips(link))
  let count = 0
  for await (const entry of node.kind === 'directory' ? links : shardEntries(get, { ...node, links }, 0)) {
    if (++count > options.entriesMax) {
      throw new Fault('bytes/too-large', `more than ${options.entriesMax} entries in ${formatCid(cid)}`)
    }
    yield entry
  }
}

async function* shardEntries(
  get: GetBlock,
  { links, fanout }: Extract<Node, { kind: 'shard' }>,
  depth: number,
): AsyncGenerator<Link> {
  // Empty shards that link to each other many times would keep a listing busy without an entry to count.
  if (depth >= levelsOf(fanout) || (depth > 0 && links.length === 0))
    throw new Fault('bytes/malformed', 'a shard that is empty, or deeper than its hash is long')
  for (const link of links) {
    const name = link.name.slice(labelLength(fanout))
    if (name !== '') yield { ...link, name }
    else yield* shardEntries(get, deeperShard(decodeNode(link.cid, await get(link.cid)), fanout), depth + 1)
  }
}
