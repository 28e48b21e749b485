// The step before an edge leaves or is removed: other edges take over what only it stores.

import { join } from 'node:path'
import { awaitSharedValues, copiesAt, handOverCopies } from '../../../client/hand-over-copies.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { createPinnedRootsFile } from '../../../content/io/pinned-roots-file.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { createTerminal, quiet } from '../../terminal.ts'

export interface CopyOptions {
  json: boolean
  discardCopies?: boolean
}

/** `data` is the folder of the edge, if it is on this machine. Faults: content/missing, chain/*. */
export async function requireOtherCopies(
  { rpc, addresses }: OpenChain,
  { peerKey, data }: { readonly peerKey?: string | undefined; readonly data?: string },
  { json, discardCopies }: CopyOptions,
): Promise<void> {
  if (discardCopies) return
  const edges = (await edgesOn(rpc, addresses)).map(edge => ({ ...edge, address: edge.addresses[0]! }))
  const leaving = edges.find(edge => edge.peerKey === peerKey)
  if (leaving === undefined) return
  const listed = data === undefined ? undefined : createPinnedRootsFile(join(data, 'sites.json'))
  const copies = (await copiesAt(leaving)) ?? (await listed?.read())?.map(root => ({ root }))
  const terminal = json ? quiet : createTerminal()
  if (copies === undefined)
    return terminal.line(
      `\n  ${leaving.address} does not answer. \`inxt status\` names sites that no other edge has.`,
    )
  const others = edges.filter(edge => edge !== leaving)
  if (copies.length > 0)
    await terminal.step(`other edges store every version that ${leaving.address} has`, () =>
      handOverCopies({ copies, others }),
    )
  await awaitSharedValues(leaving, others.length === 0 ? 0 : undefined)
}
