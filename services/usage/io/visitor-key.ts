// The secret with which all edges hash visitors, so that their sketches can be merged (docs/design/http.md).
//
// Every edge creates a key, and replaces it with an older one when it learns of one. Each day's secret is the hash of
// that of the day before, so the edges agree without talking, and none can compute a past secret.

import { hash, randomBytes } from 'node:crypto'
import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'
import { dayMs } from '../../../base/time-units.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { BaseHost } from '../../host.ts'

const keySchema = v.object({
  /** Time of creation and random digits. The smallest id wins. */
  id: v.pipe(v.string(), v.regex(/^[\da-f]{32}$/)),
  /** Days since the epoch. */
  day: wholeNumber,
  secret: v.pipe(v.string(), v.regex(/^[\da-f]{64}$/)),
})
type VisitorKey = Infer<typeof keySchema>

/** Returns a 32-bit number that is the same at all edges for one day. */
export type HashVisitor = (visitor: string) => number

const tickMs = 2000
const retryMs = 60_000
const repeatMs = 3_600_000
const peersAsked = 3

export async function openVisitorKey(host: BaseHost): Promise<HashVisitor> {
  const { peers, clock, date, random } = host
  const today = (): number => Math.floor(date() / dayMs)
  const file = await host.openStateFile<VisitorKey>('visitor-key.json', {
    parse: json => (v.is(keySchema, json) ? [json] : undefined),
    text: () => JSON.stringify(key),
    mode: 0o600,
  })
  let key: VisitorKey = file.restored[0] ?? newKey(date())
  let exchangeAt = 0
  let peerCount = 0
  file.write()
  host.stack.defer(() => file.close())

  const replace = (next: VisitorKey): void => {
    if (next.id !== key.id) exchangeAt = 0
    key = next
    file.write()
  }
  const current = (): VisitorKey => {
    // Earlier secrets cannot be computed, so a clock that was set back needs a new key.
    if (key.day > today() + 1) replace(newKey(date()))
    else if (key.day < today()) replace(advanced(key, today()))
    return key
  }
  const adopt = (other: VisitorKey): VisitorKey => {
    if (other.id < current().id && Math.abs(other.day - today()) <= 1) replace(other)
    return current()
  }
  const ask = openJsonRequests(peers.channel, host.log, {
    name: 'visitor-key',
    request: keySchema,
    response: keySchema,
    bytesMax: 1024,
    timeoutMs: 2000,
    answer: adopt,
  })
  host.every(tickMs, 'exchanging the key for visitors', async () => {
    const own = current()
    const members = peers.members()
    if (clock.now() < exchangeAt && members.length === peerCount) return
    peerCount = members.length
    exchangeAt = clock.now() + repeatMs
    const others = members.filter(({ peer }) => peer !== peers.self)
    const chosen = Array.from({ length: peersAsked }, () =>
      others.splice(Math.floor(random.next() * others.length), 1),
    ).flat()
    const keys = await Promise.all(chosen.map(({ peer }) => ask(peer, own).then(adopt, withoutFault)))
    if (keys.includes(undefined)) exchangeAt = Math.min(exchangeAt, clock.now() + retryMs)
  })
  return visitor => Number.parseInt(hash('sha256', `${current().secret} ${visitor}`).slice(0, 8), 16)
}

function newKey(now: number): VisitorKey {
  const id = Math.floor(now).toString(16).padStart(12, '0') + randomBytes(10).toString('hex')
  return { id, day: Math.floor(now / dayMs), secret: randomBytes(32).toString('hex') }
}

function advanced({ id, day, secret }: VisitorKey, today: number): VisitorKey {
  for (let past = day; past < today; past++) secret = hash('sha256', secret)
  return { id, day: today, secret }
}
