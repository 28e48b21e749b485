// Carries the messages and requests about stores over the channel between edges.

import type { Duplex } from 'node:stream'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import { readMessage, writeMessage } from '../../../../overlay/io/channel-messages.ts'
import { PeerRequests } from '../../../../overlay/io/peer-requests.ts'
import type { Host } from '../../../../services/host.ts'
import {
  inTenure,
  isInternalSpace,
  labelOfSpace,
  sharedNameOf,
  tenureOfSpace,
} from '../../../../services/key-value/value-spaces.ts'
import { sqlAnswerMs } from '../../api/database-limits.ts'
import { valueBytesMax } from '../../api/values.ts'
import { isLargeRequest } from '../large-values.ts'
import type { LocalStores } from '../leader/local-stores.ts'
import type { StoreContext } from '../leader/store-context.ts'
import {
  decode,
  encode,
  memberMessage,
  type StoreRequest,
  storeReply,
  storeRequest,
} from '../leader/store-messages.ts'

export type ExchangeHost = Pick<Host, 'clock' | 'log'> & {
  readonly peers: Pick<Host['peers'], 'channel'>
  readonly tenures: Pick<Host['tenures'], 'keyOf' | 'ownerOf' | 'isCurrent'>
}

export type Exchange = Pick<StoreContext, 'send' | 'ask' | 'isReachable'>

const answerMs = 5000
/** Enough for the largest value at 10 Mbit/s, to the leader and on to a follower. */
const largeAnswerMs = 60_000
const requestBytesMax = 16 * 1024 * 1024
const messageBytesMax = 1024 * 1024
/** Messages to an edge are dropped while this much waits for it. */
const queuedBytesMax = 8 * 1024 * 1024
const reconnectMs = 250

export function openExchange(
  host: ExchangeHost,
  local: () => LocalStores,
  onEntries?: (space: string) => void,
): Exchange {
  const { peers, log } = host
  const onBug = (err: unknown): void => log.error({ err }, 'a message about a store failed because of a bug')
  const open = (name: string, timeoutMs: number, bytesMax = requestBytesMax): PeerRequests =>
    new PeerRequests(peers.channel, {
      name,
      bytesMax,
      timeoutMs,
      isBulk: true,
      onBug,
      async answer(bytes, from) {
        const { request, ...about } = decode(storeRequest, bytes)
        return encode(await local().answer(from, spaceIn(host, about), request))
      },
    })
  const requests = open('stores', answerMs)
  const queries = open('databases', sqlAnswerMs)
  // Large values have a stream of their own, where they delay no other request.
  const large = open('large-values', largeAnswerMs, valueBytesMax + messageBytesMax)
  const inTurn = createKeyedMutex()
  const carry = (peer: string, space: string, request: StoreRequest): Promise<Uint8Array> => {
    const over = async (way: PeerRequests) => way.ask(peer, encode({ ...aboutOf(host, space), request }))
    if (!isLargeRequest(request)) return over(request.kind === 'sql' ? queries : requests)
    return inTurn(peer, () => over(large))
  }
  const send = openMessages(host, (bytes, from) => {
    try {
      const { id, message, ...about } = decode(memberMessage, bytes)
      const space = spaceIn(host, about)
      local().receive(from, space, id, message)
      if (message.kind === 'append') onEntries?.(space)
    } catch (error) {
      if (!isFault(error)) onBug(error)
    }
  })
  return {
    send(peer, space, id, message) {
      if (host.tenures.isCurrent(tenureOfSpace(space)))
        send(peer, encode({ ...aboutOf(host, space), id, message }))
    },
    ask: async (peer, space, request) => decode(storeReply, await carry(peer, space, request)),
    isReachable: peer =>
      peers.channel.verify(peer).then(
        () => true,
        () => false,
      ),
  }
}

/** Fault access/denied for the space of a former owner. */
export function aboutOf({ tenures }: ExchangeHost, space: string): { site: string; owner: string } {
  const site = labelOfSpace(space)
  if (!tenures.isCurrent(tenureOfSpace(space))) throw otherOwner(site)
  return { site: sharedNameOf(space), owner: tenures.ownerOf(site) ?? '' }
}

/**
 * Edges learn of a sale at different times. Meanwhile they exchange nothing of that site.
 * Fault access/denied.
 */
export function spaceIn({ tenures }: ExchangeHost, { site, owner }: { site: string; owner: string }): string {
  const label = isInternalSpace(site) ? labelOfSpace(site) : site
  if (owner !== tenures.ownerOf(label)) throw otherOwner(label)
  return inTenure(tenures.keyOf(label), site)
}

const otherOwner = (label: string): Fault =>
  new Fault('access/denied', `the owner of ${label} has just changed`)

/** Returns a function that sends a message without a reply. All messages to an edge share one stream. */
function openMessages(
  { peers: { channel }, clock }: ExchangeHost,
  receive: (bytes: Uint8Array, from: string) => void,
): (peer: string, bytes: Uint8Array) => void {
  const service = 'store-members'
  const incoming = new Map<string, Duplex>()
  const outgoing = new Map<string, { stream?: Duplex; waiting: Uint8Array[] }>()
  const read = async (stream: Duplex, from: string): Promise<never> => {
    for (;;) receive((await readMessage(stream, messageBytesMax)).payload, from)
  }
  channel.listen(service, {
    accept:
      ({ peer }) =>
      stream => {
        incoming.get(peer)?.destroy()
        incoming.set(peer, stream)
        read(stream, peer).catch(() => stream.destroy())
      },
  })
  return (peer, bytes) => {
    const known = outgoing.get(peer)
    if (known?.stream !== undefined) {
      if (known.stream.writableLength < queuedBytesMax) writeMessage(known.stream, 0, bytes)
    } else if (known !== undefined) known.waiting = [...known.waiting.slice(-15), bytes]
    else {
      const link: { stream?: Duplex; waiting: Uint8Array[] } = { waiting: [bytes] }
      const forget = (): void => void outgoing.delete(peer)
      outgoing.set(peer, link)
      channel.connect(peer, service, '', { isBulk: true }).then(
        stream => {
          link.stream = stream
            .once('close', forget)
            .once('end', () => stream.destroy())
            .once('superseded', () => stream.destroy())
            .resume()
          for (const waiting of link.waiting.splice(0)) writeMessage(stream, 0, waiting)
        },
        () => clock.after(reconnectMs, forget),
      )
    }
  }
}
