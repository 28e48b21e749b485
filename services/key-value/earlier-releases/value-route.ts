// The route at which edges of release 0.2.0, which have no channel, ask for values.
//
// A question travels over plain HTTP, signed by the edge that asks and sealed for the other one. It contains a new key,
// which encrypts the answer.

import { createCipheriv } from 'node:crypto'
import { peerApi } from '../../../base/api/peers.ts'
import { concatBytes, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { isJustSigned, skewsMsMax } from '../../../base/signed-texts.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host, Peers } from '../../host.ts'

export interface ExchangeHost extends Pick<Host, 'date'> {
  readonly peers: Pick<Peers, 'self' | 'live' | 'channel' | 'verify' | 'open'>
  readonly log: Pick<Host['log'], 'error'>
}

const purpose = 'values'
const keyBytes = 32
/** Constant, because each key encrypts only one response. */
const nonce = new Uint8Array(12)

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
    answered.set(id, date() + 2 * skewsMsMax['request of a peer over HTTP'])
  }
  return serve(
    peerApi.values,
    {
      caller: 'edge',
      async check({ fields, bytes }) {
        const [from = '', time, signature = ''] = (fieldValue(fields, 'authorization') ?? '').split('~')
        const isSigned =
          isJustSigned('request of a peer over HTTP', Number(time), date()) &&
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
