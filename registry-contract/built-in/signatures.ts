// Signatures of edges on the built-in chain. Messages have their own, so that they hold on any transport.

import { type KeyObject, sign } from 'node:crypto'
import type { Envelope } from '../../base/api/chain.ts'
import { toHex, utf8 } from '../../base/bytes.ts'
import { publicBytesOf } from '../../base/ed25519.ts'
import { Fault } from '../../base/fault.ts'
import { type Infer, parseJson, type Schema } from '../../base/schema.ts'
import type { RpcAnswer } from '../io/rpc-endpoint.ts'
import { isSignedByEdge } from '../names/edge-owner.ts'

/** A signature for one purpose is not valid for another. */
type Purpose = 'block' | 'repair' | 'rpc' | 'sync-request' | 'sync-response' | 'take-over'

const bytesOf = (purpose: Purpose, text: string): Uint8Array => utf8(`inxt/chain-${purpose}/1\0${text}`)

export function peerKeyOf(key: KeyObject): string {
  return `0x${toHex(publicBytesOf(key))}`
}

export function signText(key: KeyObject, purpose: Purpose, text: string): string {
  return `0x${toHex(sign(null, bytesOf(purpose, text), key))}`
}

export function isTextSigned(peerKey: string, purpose: Purpose, text: string, signature: string): boolean {
  return isSignedByEdge(peerKey, bytesOf(purpose, text), signature)
}

export function sealEnvelope(key: KeyObject, purpose: Purpose, message: object): Envelope {
  const text = JSON.stringify(message)
  return { key: peerKeyOf(key), text, signature: signText(key, purpose, text) }
}

/** The caller checks whose key it is. Faults: access/denied, bytes/malformed. */
export function openEnvelope<S extends Schema>(envelope: Envelope, purpose: Purpose, schema: S): Infer<S> {
  if (!isTextSigned(envelope.key, purpose, envelope.text, envelope.signature))
    throw new Fault('access/denied', 'the signature of the message is wrong')
  return parseJson(schema, envelope.text, 'bytes/malformed', 'the message')
}

export interface RpcRequest {
  readonly id: string | number
  readonly method: string
  readonly params: readonly unknown[]
}

/** Returns what an edge signs when it answers. A client chooses a random id, so an old answer does not fit. */
export function rpcText({ id, method, params }: RpcRequest, answer: RpcAnswer, edges: string): string {
  const outcome =
    'result' in answer ? [answer.result] : [answer.refusal.code, answer.refusal.message, answer.refusal.data]
  return JSON.stringify([id, method, params, outcome, edges])
}
