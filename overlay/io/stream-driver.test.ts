import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { multiaddr } from '@multiformats/multiaddr'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import { streamFrameBytesMax } from '../frames.ts'
import type { PeerId } from '../peer-id.ts'
import type { Effect, StateMachine } from '../state-machine.ts'
import { type Host, openHost } from './libp2p-host.ts'
import type { Contact } from './peer-streams.ts'
import { openStreamDriver, type StreamDriver } from './stream-driver.ts'
import { freshIdentity } from './testing-identity.ts'

/** Answers every text except answers, emits what it receives, and wakes once. */
class Echo implements StateMachine<string, string> {
  wokeAt = 0
  readonly #dueAt: number

  constructor(dueAt: number) {
    this.#dueAt = dueAt
  }

  receive(message: string, from: PeerId): Effect<string, string>[] {
    const answer: Effect<string, string>[] = message.startsWith('re:')
      ? []
      : [{ do: 'send', to: from, message: `re:${message}` }]
    return [...answer, { do: 'emit', event: message }]
  }

  wake(now: number): Effect<string, string>[] {
    this.wokeAt = now
    return []
  }

  wakeAt(): number {
    return this.wokeAt > 0 ? Number.POSITIVE_INFINITY : this.#dueAt
  }
}

type Peer = {
  host: Host
  contact: Contact
  driver: StreamDriver<string, string>
  machine: Echo
  received: string[]
  meter: Meter
  onUnreachable: PeerId[]
  disk: { settled: Promise<void> | undefined }
}

const protocol = '/inxt/test/1'
const longProof = Promise.withResolvers<undefined>()
const contacts = new Map<PeerId, Contact>()
const codec = {
  encode: (text: string) => utf8(text),
  decode(bytes: Uint8Array): string {
    const text = fromUtf8(bytes)
    if (text === undefined || text === 'malformed') throw new Fault('bytes/malformed', 'a text')
    return text
  },
}

async function openPeer(framesPerSecondMax?: number): Promise<Peer> {
  const identity = await freshIdentity()
  const host = await openHost({ identity, host: '127.0.0.1', port: 0 })
  const contact = { id: identity.id, ...host.address }
  contacts.set(contact.id, contact)
  const received: string[] = []
  const meter = createMeter()
  const machine = new Echo(realClock.now() + 20)
  const onUnreachable: PeerId[] = []
  const disk: Peer['disk'] = { settled: undefined }
  const driver = await openStreamDriver<string, string>({
    node: host.node,
    protocol,
    machine,
    codec,
    clock: realClock,
    meter,
    onEvent: event => void received.push(event),
    contactOf: id => contacts.get(id),
    validationsMax: 8,
    validate(message) {
      if (message === 'a long proof') return longProof.promise
      return message === 'a lie' ? Promise.resolve(undefined) : message
    },
    settled: () => disk.settled,
    onUnreachable(peer) {
      onUnreachable.push(peer)
      return []
    },
    ...(framesPerSecondMax === undefined ? {} : { framesPerSecondMax }),
  })
  return { host, contact, driver, machine, received, meter, onUnreachable, disk }
}

function sendMessages(from: Peer, to: PeerId, ...messages: string[]): void {
  from.driver.run(messages.map(message => ({ do: 'send', to, message })))
}

describe('a state machine over libp2p streams', () => {
  let peers: Peer[] = []
  let a: Peer
  let b: Peer
  before(async () => {
    peers = [await openPeer(), await openPeer(), await openPeer(5)]
    ;[a, b] = peers as [Peer, Peer]
  })
  after(async () => {
    for (const { driver, host } of peers) {
      await driver.close()
      await host.close()
    }
  })

  test('frames arrive in order and are answered, and a timer wakes the state machine', async () => {
    sendMessages(a, b.contact.id, '1', '2', '3')
    await eventually('three answers', () => a.received.length === 3)
    assert.deepEqual(b.received, ['1', '2', '3'])
    assert.deepEqual(a.received, ['re:1', 're:2', 're:3'])
    await eventually('both woke', () => a.machine.wokeAt > 0 && b.machine.wokeAt > 0)
  })

  test('drops frames that fail validation or decoding', async () => {
    sendMessages(a, b.contact.id, 'a lie', 'malformed', 'a truth')
    await eventually('the valid frame arrives', () => b.received.includes('a truth'))
    assert.ok(!b.received.includes('a lie'))
    assert.equal(b.meter.read()['overlay.frames.refused.bytes/malformed'], 1)
  })

  test('effects wait until earlier data is on disk', async () => {
    const { promise, resolve } = Promise.withResolvers<void>()
    b.disk.settled = promise
    const receivedBefore = b.meter.read()['overlay.streams.received']!
    sendMessages(a, b.contact.id, 'keep this')
    await eventually('b received it', () => b.meter.read()['overlay.streams.received'] === receivedBefore + 1)
    b.disk.settled = undefined
    sendMessages(a, b.contact.id, 'and this')
    await eventually('the later one is answered', () => a.received.includes('re:and this'))
    assert.ok(!a.received.includes('re:keep this') && !b.received.includes('keep this'))
    resolve()
    await eventually('the earlier one is answered as well', () => a.received.includes('re:keep this'))
  })

  test('counts and drops frames to unknown and unreachable peers', async () => {
    const gone: Contact = { id: (await freshIdentity()).id, host: '127.0.0.1', port: a.contact.port }
    sendMessages(b, gone.id, 'hello?')
    assert.equal(b.meter.read()['overlay.streams.unroutable'], 1)
    contacts.set(gone.id, gone) // a peer with another key answers there
    sendMessages(b, gone.id, 'hello?')
    await eventually('the frame is dropped', () => b.meter.read()['overlay.streams.dropped'] === 1)
    assert.deepEqual(b.onUnreachable, [gone.id])
  })

  test('drops the frames of a peer above its rate limit', async () => {
    const c = peers[2]!
    sendMessages(a, c.contact.id, ...Array.from({ length: 30 }, (_, i) => `${i}`))
    await eventually('most are dropped', () => (c.meter.read()['overlay.streams.over-budget'] ?? 0) >= 20)
    assert.ok(c.received.length >= 5 && c.received.length <= 10)
  })

  test('frames of one peer that take long to validate do not hold up those of others', async () => {
    const c = peers[2]!
    const before = b.meter.read()['overlay.streams.over-budget'] ?? 0
    sendMessages(a, b.contact.id, ...Array.from({ length: 20 }, () => 'a long proof'))
    await eventually(
      'the peer has its share',
      () => (b.meter.read()['overlay.streams.over-budget'] ?? 0) >= before + 10,
    )
    sendMessages(c, b.contact.id, 'from another')
    await eventually('the message of the other peer arrives', () => b.received.includes('from another'))
    longProof.resolve(undefined)
  })

  test('a frame above the size limit only ends its own stream', async () => {
    const to = b.contact
    const stream = await a.host.node.dialProtocol(
      multiaddr(`/ip4/${to.host}/tcp/${to.port}/p2p/${to.id}`),
      protocol,
    )
    const head = new Uint8Array(4)
    new DataView(head.buffer).setUint32(0, streamFrameBytesMax + 1)
    stream.send(head)
    await eventually('the stream is closed', () => b.meter.read()['overlay.streams.malformed'] === 1)
    sendMessages(a, b.contact.id, 'still there?')
    await eventually('a later frame is answered', () => a.received.includes('re:still there?'))
  })
})
