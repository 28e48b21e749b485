// Connects the check of responses (compare-responses.ts) to the functions of this edge and to other edges.
//
// A difference is reported in the log of the site and has no other effect. The code of a site can cause one, with a
// variable for example, so it proves nothing about the edge.

import { createHash } from 'node:crypto'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { integerBelow } from '../../../base/random.ts'
import type { OriginAnswer, OriginRequest } from '../../../edge/proxy/origin-messages.ts'
import { collect, discard, noBody } from '../../../edge/semantics/body.ts'
import { fieldValue, type Handler, type IngressResponse } from '../../../edge/semantics/message.ts'
import type { Host, Peer } from '../../host.ts'
import { createResultCheck, type Sample } from '../compare-responses.ts'

export interface ResultCheckSources {
  /** Returns the other edges of a site. */
  readonly edgesOf: (label: string) => readonly Peer[]
  readonly sentBy: (label: string) => number
  readonly pipeline: () => Handler | undefined
  readonly requestAt: (edge: Peer, request: OriginRequest) => Promise<OriginAnswer | undefined>
}

const bytesMax = 64 * 1024
const answerMs = 10_000

export function openResultCheck(
  { settings, log, meter, sites, tenures, date }: Host,
  { edgesOf, sentBy, pipeline, requestAt }: ResultCheckSources,
): (sample: Sample) => void {
  const hostOf = (label: string): string => `${label}.${settings['edge.suffix']}`
  return createResultCheck<Peer>({
    clock: realClock,
    sentBy,
    otherEdges(label) {
      const edges = edgesOf(label)
      const first = integerBelow(realRandom, Math.max(1, edges.length))
      return [...edges.slice(first), ...edges.slice(0, first)].slice(0, 2)
    },
    async runHere(label, path, client) {
      const signal = AbortSignal.timeout(answerMs)
      const response = await pipeline()!({
        method: 'GET',
        target: path,
        version: '1.1',
        secure: false,
        client,
        signal,
        fields: [['Host', hostOf(label)]],
        body: noBody,
        receivedAt: realClock.now(),
      })
      return digestOf(response)
    },
    async runThere(edge, label, path) {
      const fields = [['Host', hostOf(label)]] as const
      const signal = AbortSignal.timeout(answerMs)
      const request = { method: 'GET', path, fields, body: undefined, upgrade: undefined, client: '', signal }
      const answer = await requestAt(edge, request).catch(() => undefined)
      return answer && digestOf(answer).catch(() => undefined)
    },
    onDifference({ address }, site, path) {
      meter.count('functions.different')
      const text =
        `The edge ${address} answers ${path} differently than two other edges. ` +
        'Either the function keeps state in memory, or that edge is faulty.'
      sites.logs.add(tenures.keyOf(site), { at: date(), level: 'warn', text })
    },
    onBug: error => log.error({ err: error }, 'checking a function failed because of a bug'),
  })
}

/** Returns undefined for an error, which may have causes at one edge only, and for a large response. */
async function digestOf(
  response: Pick<IngressResponse, 'status' | 'fields' | 'body'>,
): Promise<string | undefined> {
  const { status, fields, body } = response
  if (status !== 200 || body === undefined) return void discard(body)
  const bytes = body instanceof Uint8Array ? body : await collect(body, bytesMax).catch(withoutFault)
  const type = fieldValue(fields, 'content-type') ?? ''
  return bytes && createHash('sha256').update(`${type}\n`).update(bytes).digest('hex')
}
