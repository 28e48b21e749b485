// Decides whether an edge may be called over plain HTTP. Only the edge itself can allow that, with its key.
//
// Release 0.4.0 does so unknowingly: it signs its answer to any request for the built-in chain, while later releases
// refuse the one below. An edge of an open network has no such route, and is asked over libp2p.

import { randomUUID, verify } from 'node:crypto'
import { chainApi } from '../../api/chain.ts'
import { readResponse } from '../../api/response.ts'
import { boundedCache } from '../../cache-bound.ts'
import { createSingleFlight } from '../../concurrency/single-flight.ts'
import { publicKeyFrom } from '../../ed25519.ts'
import { createHttpClient } from '../http-client.ts'
import { type EdgeAddress, edgeOrigin, reachedAddress, UnprovenEdge } from './dial.ts'

/** The parameter of the request for the chain, and the name of the service on the channel. */
export const plainQuestion = 'plain-http'

type AskOverlay = (peerKey: string, at: { host: string; port: number }) => Promise<boolean>

const client = createHttpClient({ connectionsMax: 8, idleConnectionMs: 1 })
const consents = boundedCache<string, true>(10_000, { ttl: 300_000 })
const overlayQuestions = createSingleFlight<void>()
let askOverlay: AskOverlay = async () => false

/** Programs supply libp2p (overlay/io/allows-plain.ts), which this folder cannot import. */
export function askOpenEdgesWith(ask: AskOverlay): void {
  askOverlay = ask
}

export function forgetConsent(peerKey: string): void {
  consents.delete(peerKey)
}

/** Rejects unless the edge consents. */
export async function requirePlainConsent(
  edge: EdgeAddress,
  peerKey: string,
  signal: AbortSignal,
): Promise<undefined> {
  if (consents.has(peerKey)) return
  const question = { id: randomUUID(), method: 'inxt_addresses', params: [plainQuestion] }
  const { status, body } = await client.request(edgeOrigin(reachedAddress(edge)) + chainApi.rpc.path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(question),
    bytesMax: 64 * 1024,
    connectMs: 2000,
    signal,
  })
  const note = (hasConsented: boolean): void => {
    if (hasConsented) consents.set(peerKey, true)
  }
  if (status === 404 || status === 405) {
    const at = { host: edge.address, port: edge.overlayPort || 4001 }
    // A firewall that drops packets ends the question by the signal.
    await overlayQuestions.join(peerKey, () => askOverlay(peerKey, at).then(note), signal).catch(() => {})
    if (!consents.has(peerKey))
      throw new UnprovenEdge(
        "the server offers no TLS with the edge's key; if it runs release 0.4.0, " +
          `allow connections to its port ${at.port}, or use that release`,
      )
  } else {
    const { result, edges, signature } = readResponse(chainApi.rpc, edge.address, status, `${body}`)
    const text = `inxt/chain-rpc/1\0${JSON.stringify([...Object.values(question), [result], edges])}`
    const key = publicKeyFrom(Buffer.from(peerKey.slice(2), 'hex'))
    note(verify(null, Buffer.from(text), key, Buffer.from(signature.slice(2), 'hex')))
  }
  if (!consents.has(peerKey)) throw new Error('the server does not have the expected key')
}
