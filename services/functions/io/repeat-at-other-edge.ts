// Connects the check of responses (compare-responses.ts) to the functions of this edge and to other edges.

import { createHash } from 'node:crypto'
import { isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { integerBelow } from '../../../base/random.ts'
import type { SiteFunctions } from '../../../edge/dependencies.ts'
import { collect, noBody } from '../../../edge/semantics/body.ts'
import { fieldValue, type Handler } from '../../../edge/semantics/message.ts'
import type { Host, Peer } from '../../host.ts'
import { createResultCheck } from '../compare-responses.ts'
import { passedField } from './forward-to-edge.ts'

export interface ResultCheckSources {
  /** The other edges of a site. */
  readonly edgesOf: (label: string) => readonly Peer[]
  readonly sentBy: (label: string) => number
  /** Another edge answered wrongly. */
  readonly onWrong: (edge: Peer) => void
}

/** One request in this many. Each costs the site three more. */
const sampleOf = 100
const bytesMax = 64 * 1024
const answerMs = 10_000

export function withResultCheck(
  { settings, log, meter, stack }: Host,
  functions: SiteFunctions,
  { edgesOf, sentBy, onWrong }: ResultCheckSources,
): SiteFunctions {
  let handler: Handler | undefined
  const client = createHttpClient({ connectionsMax: 1 })
  stack.defer(async () => client.close())
  const hostOf = (label: string): string => `${label}.${settings['edge.suffix']}`
  const check = createResultCheck<Peer>({
    clock: realClock,
    sentBy,
    isSampled: () => integerBelow(realRandom, sampleOf) === 0,
    otherEdges(label) {
      const edges = edgesOf(label)
      const first = integerBelow(realRandom, Math.max(1, edges.length))
      return [...edges.slice(first), ...edges.slice(0, first)].slice(0, 2)
    },
    async runHere(label, path, client) {
      const signal = AbortSignal.timeout(answerMs)
      const { status, fields, body } = await handler!({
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
      try {
        const bytes = body === undefined || body instanceof Uint8Array ? body : await collect(body, bytesMax)
        return digestOf(status, fieldValue(fields, 'content-type'), bytes)
      } catch (error) {
        if (isFault(error)) return undefined
        throw error
      }
    },
    async runThere({ address, httpPort }, label, path) {
      // An edge without functions must not query this one.
      const headers = { Host: hostOf(label), [passedField]: 'passed' }
      const limits = { bytesMax, totalMs: answerMs }
      const url = `http://${address}:${httpPort}${path}`
      const answer = await client.request(url, { headers, ...limits }).catch(() => undefined)
      return answer && digestOf(answer.status, answer.headers['content-type'], answer.body)
    },
    onDifference(edge, site, path) {
      meter.count('functions.different')
      log.warn({ edge: edge.address, site, path }, 'an edge answers a request for a function wrongly')
      onWrong(edge)
    },
    onBug: error => log.error({ err: error }, 'checking a function failed because of a bug'),
  })
  return {
    find: functions.find,
    connect(ingress) {
      handler = ingress
      functions.connect(ingress)
    },
    request(site, route, request) {
      const done = check.begin(site.label, request)
      const answer = functions.request(site, route, request)
      if (done === undefined) return answer
      return answer.then(known => {
        if (known.status === 200) done()
        return known
      })
    },
  }
}

/** Undefined for an error, which may have causes at one edge only. */
function digestOf(status: number, type = '', body?: Uint8Array): string | undefined {
  if (status !== 200 || body === undefined) return undefined
  return createHash('sha256').update(`${type}\n`).update(body).digest('hex')
}
