// Exchanges values with edges of release 42b76520, which have no channel. Delete this file with the support for them.
//
// A question travels over plain HTTP, signed by the edge that asks and sealed for the other one. It contains a new key,
// which encrypts the answer.

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { peerApi } from '../../../base/api/peers.ts'
import { concatBytes, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host, Peer, Peers } from '../../host.ts'

export interface ExchangeHost extends Pick<Host, 'date'> {
  readonly peers: Pick<Peers, 'self' | 'live' | 'channel' | 'sign' | 'verify' | 'seal' | 'open'>
  readonly log: Pick<Host['log'], 'error'>
}

const purpose = 'values'
const keyBytes = 32
const tagBytes = 16
/** Each key encrypts only one answer. */
const nonce = new Uint8Array(12)
const ageMsMax = 300_000

/** Faults: those of `callEdge`, and bytes/malformed if the answer is not from this edge. */
export async function askEarlierEdge(
  { peers, date }: ExchangeHost,
  edge: Peer,
  question: Uint8Array,
  timeoutMs: number,
): Promise<Uint8Array> {
  const key = randomBytes(keyBytes)
  const body = peers.seal(edge.peer, concatBytes([key, question]), purpose)
  const at = Math.round(date())
  const signature = Buffer.from(peers.sign(signedBytes(peers.self, edge.peer, at, body))).toString(
    'base64url',
  )
  const authorization = [peers.self, at, signature].join('~')
  const box = Buffer.from(
    (await callEdge(edge, peerApi.values, { authorization, body, timeoutMs })).answer,
    'base64',
  )
  try {
    const decipher = createDecipheriv('aes-256-gcm', key, nonce)
    decipher.setAuthTag(box.subarray(-tagBytes))
    return concatBytes([decipher.update(box.subarray(0, -tagBytes)), decipher.final()])
  } catch {
    throw new Fault('bytes/malformed', 'the answer about stored values is not from this edge')
  }
}

export function earlierValueRoute(
  { peers, date }: ExchangeHost,
  answer: (question: Uint8Array, from: string) => Promise<Uint8Array>,
): Routes {
  // A repeated question would get another answer under the same key and nonce, which reveals both answers.
  const answered = new Map<string, number>()
  const requireFirst = (body: Uint8Array): void => {
    for (const [id, untilAt] of answered) {
      if (untilAt > date()) break
      answered.delete(id)
    }
    const id = Buffer.from(body.subarray(0, keyBytes)).toString('latin1')
    if (answered.has(id)) throw new Fault('access/denied', 'the question was answered before')
    answered.set(id, date() + 2 * ageMsMax)
  }
  return serve(
    peerApi.values,
    {
      caller: 'edge',
      async check({ fields, bytes }) {
        const [from = '', time, signature = ''] = (fieldValue(fields, 'authorization') ?? '').split('~')
        const isSigned =
          Math.abs(date() - Number(time)) <= ageMsMax &&
          peers.live().some(({ peer }) => peer === from) &&
          peers.verify(
            from,
            signedBytes(from, peers.self, Number(time), await bytes()),
            Buffer.from(signature, 'base64url'),
          )
        if (!isSigned) throw new Fault('access/denied', 'the request has no valid signature of an edge')
        await peers.channel.verify(from)
        return from
      },
    },
    async ({ bytes, caller: from }) => {
      const message = peers.open(await bytes(), purpose)
      if (message.length < keyBytes) throw new Fault('bytes/malformed', 'the question has no key')
      requireFirst(await bytes())
      const text = await answer(message.subarray(keyBytes), from)
      const cipher = createCipheriv('aes-256-gcm', message.subarray(0, keyBytes), nonce)
      const box = Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()])
      return { answer: box.toString('base64'), isKeyKept: false }
    },
  )
}

function signedBytes(from: string, to: string, at: number, body: Uint8Array): Uint8Array {
  return concatBytes([utf8(`inxt values\n${from}\n${to}\n${at}\n`), body])
}
