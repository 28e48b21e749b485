// Lets a restore add blocks to the chain of a backup, although the other edges cannot confirm them.

import { join } from 'node:path'
import type { Term } from '../../../registry-contract/built-in/blocks.ts'
import { readRole, writeRole } from '../../../registry-contract/built-in/io/role-file.ts'
import type { SavedChain } from '../../backups/saved-names.ts'

/**
 * Begins a term, as `inxt network take-over --without` does. Unlike there, its blocks apply before the lost edges are
 * removed.
 */
export async function takeOverSavedChain({ folder, ledger, tip, peerKey }: SavedChain): Promise<Term> {
  const file = join(folder, 'role.json')
  const { peers, height, promise } = await readRole(file)
  const term = { number: Math.max(tip.terms.at(-1)!.number, promise?.number ?? 0) + 1, sequencer: peerKey }
  await ledger.seal(term, [])
  await writeRole(file, { peers, height, promise: term })
  return term
}

/** Forgets the edges that the added blocks have removed. */
export async function updatePeers({ folder, ledger }: SavedChain): Promise<void> {
  const file = join(folder, 'role.json')
  const { edges, number } = (await ledger.tip())!
  const peers = edges.map(({ peerKey, address, httpPort }) => ({ peerKey, address, httpPort }))
  await writeRole(file, { ...(await readRole(file)), peers, height: number })
}
