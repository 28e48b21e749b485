// Signs what this edge serves, for edges that ask for it with `Inxt-Sign: yes`: auditors of an accused edge.
//
// The signature is by the operator key, so that the SlashPolicy accepts it as evidence. Bytes with another hash than
// the requested one are not signed. An edge without a wallet signs nothing.

import { toHex } from '../../base/bytes.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { TokenBucket } from '../../base/limits/token-bucket.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { entryOf } from '../../registry-contract/io/edge-entry.ts'
import { privateKeyOf } from '../../registry-contract/io/wallet/private-key.ts'
import { servedRoot, signStatement } from '../../registry-contract/proofs/served-block-statement.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import type { ChainPart } from '../chain/chain-part.ts'
import { operatorKey } from '../chain/operator-key.ts'
import type { EdgeContext } from '../edge-context.ts'
import { writeStatement } from './statement-header.ts'

/** Rate limit. Signing takes about a millisecond, and hashing a 256 KiB block several. */
const perS = 50
/** The edge may be registered later, or the endpoint may answer then. */
const retryMs = 60_000

export type SignBlock = (cid: string, block: Uint8Array) => Promise<string | undefined>

/** `ownerOf` finds the owner of a registered edge. */
export function createBlockSigner(
  context: Pick<EdgeContext, 'settings' | 'folder' | 'log'>,
  { addresses, endpoints }: Pick<ChainPart, 'addresses' | 'endpoints'>,
  peerKey: string,
  ownerOf: (peerKey: string) => string | undefined,
): SignBlock {
  const domain = { chainId: addresses.chainId, policy: addresses.contracts.SlashPolicy.address }
  const budget = new TokenBucket(perS, realClock.now())
  let signer: Promise<{ key: Uint8Array; entry: number } | undefined> | undefined
  const openSigner = async () => {
    const owner = ownerOf(peerKey)
    if (owner === undefined || addresses.format === 1) return undefined
    const wallet = await operatorKey(context, addresses)
    if (wallet === undefined) return undefined
    const [key, entry] = await Promise.all([
      privateKeyOf(wallet),
      firstAnswer(endpoints, rpc => entryOf(rpc, addresses, peerKey, owner)),
    ])
    return { key, entry }
  }
  let openedAt = Number.NEGATIVE_INFINITY
  return async (cid, block) => {
    const now = realClock.now()
    if (!budget.take(now)) return undefined
    if (signer === undefined || (now - openedAt > retryMs && (await signer) === undefined)) {
      openedAt = now
      signer = openSigner().catch(() => undefined)
    }
    const ready = await signer
    if (ready === undefined) return undefined
    const { root, digest } = servedRoot(block)
    if (digest !== `0x${toHex(parseCid(cid).multihash.digest)}`) return undefined
    const servedAt = Math.floor(dateOf(realClock.now()) / 1000)
    const statement = { peerKey, entry: ready.entry, digest, length: block.length, root, servedAt }
    return writeStatement({ ...statement, signature: signStatement(statement, domain, ready.key) })
  }
}
