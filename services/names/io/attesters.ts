// Asks edges for signed statements on the chain, and lets two thirds of those in the daily draw attest a block.
//
// The draw is among registered edges, alive or not, so cutting a node off from honest edges does not lower the quorum.
// Only abandoned entries are left out (chain/follow-renewals.ts).

import { randomBytes } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { utf8 } from '../../../base/bytes.ts'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { listed } from '../../../base/text/counted.ts'
import { type Draw, drawOrder } from '../../../overlay/daily-draw.ts'
import { type PeerId, publicKeyOf } from '../../../overlay/peer-id.ts'
import { createVerify } from '../../../overlay/signature.ts'
import type { BlockRef } from '../../../registry-contract/names/undo-log.ts'
import { attesterApi, type ChainView } from '../api/attester.ts'

export interface Attester extends EdgeEndpoint {
  readonly peer: PeerId
}

export interface Question {
  readonly key?: string | undefined
  readonly block?: number | undefined
}

/** Resolves to undefined unless the edge answers with a valid signature. */
export type AskAttester = (edge: Attester, question?: Question) => Promise<ChainView | undefined>

export const attestersMax = 15
const attestersMin = 2
export const attesterTimeoutMs = 2000
/** Shorter than the 21 days after which an attester can have withdrawn its stake. */
export const drawLifeMs = 14 * 86_400_000
/** Short, because a reorganisation can remove an attested block. */
const attestedMs = 30_000

export function drawAttesters<Edge extends Attester>(draw: Draw, edges: readonly Edge[]): Edge[] {
  const byPeer = new Map(edges.map(edge => [edge.peer, edge]))
  return drawOrder(draw, 'witnesses', [...byPeer.keys()], attestersMin)
    .slice(0, attestersMax)
    .map(peer => byPeer.get(peer)!)
}

export function signedView(
  network: string,
  { nonce, key, block }: Question & { readonly nonce: string },
  { height, names, claims, sequence, hash }: ChainView,
): Uint8Array {
  const fields = [network, nonce, key, block, height, names, claims, sequence, hash]
  return utf8(`inxt chain view\n${JSON.stringify(fields)}`)
}

export function createAttesterClient(network: string): AskAttester {
  const verify = createVerify()
  return async (edge, question) => {
    const query = { ...question, nonce: randomBytes(12).toString('base64url') }
    const view = await callEdge(edge, attesterApi.view, { query, timeoutMs: attesterTimeoutMs }).catch(
      withoutFault,
    )
    if (view === undefined) return undefined
    const signature = Buffer.from(view.signature, 'base64url')
    return verify(publicKeyOf(edge.peer), signedView(network, query, view), signature) ? view : undefined
  }
}

/** Resolves to whether enough attesters confirm the block that the record under `key` cites. */
export type Attest = (key: string, block: BlockRef) => Promise<boolean>

export const attestersNeeded = (attesters: number): number =>
  Math.max(attestersMin, Math.ceil((2 * attesters) / 3))

/** Returns undefined unless the attesters that do not answer prevent a quorum. */
export function tooFewAttesters(
  attesters: readonly Attester[],
  answers: (edge: Attester) => boolean,
): string | undefined {
  const silent = attesters.flatMap(edge => (answers(edge) ? [] : edge.address)).sort()
  const needed = attestersNeeded(attesters.length)
  if (silent.length === 0 || attesters.length - silent.length >= needed) return undefined
  const names = `${listed(silent)} ${silent.length === 1 ? 'does' : 'do'} not answer`
  return `too few edges can attest a block (${needed} are needed, and ${names})`
}

/** `onVoted` gets the result of `tooFewAttesters` after each vote, before a failed one is reported. */
export function createAttestation(
  attesters: () => readonly Attester[],
  ask: AskAttester,
  onVoted?: (tooFew: string | undefined) => void,
): Attest {
  const attested = new LRUCache<string, true>({ max: 1024, ttl: attestedMs })
  const running = createSingleFlight<boolean>()
  const vote: Attest = (key, { number, hash }) =>
    new Promise((resolve, reject) => {
      const edges = attesters()
      let missing = attestersNeeded(edges.length)
      const votes = edges.map(async edge => {
        const view = await ask(edge, { key, block: number })
        if (view?.hash === hash && --missing === 0) resolve(true)
        return view && edge
      })
      Promise.all(votes).then(answered => {
        onVoted?.(tooFewAttesters(edges, edge => answered.includes(edge)))
        resolve(false)
      }, reject)
    })
  return async (key, block) => {
    // The depth of a key tells whether its block must be final (`nameKeys`).
    const id = `${key.split('/').length} ${block.hash}`
    if (!attested.has(id) && (await running.join(id, () => vote(key, block)))) attested.set(id, true)
    return attested.has(id)
  }
}
