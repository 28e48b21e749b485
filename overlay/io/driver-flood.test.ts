// Floods of well-formed frames with invalid signatures, on a virtual network: members must stay alive.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { decodeFrame, encodeFrame, isPlausibleFrame, type Message } from '../membership/frame-format.ts'
import { Membership } from '../membership/membership.ts'
import type { MembershipEvent } from '../membership/membership-event.ts'
import { wideTuning } from '../membership/membership-options.ts'
import type { Address } from '../peer-address.ts'
import { testClock, testKey } from '../testing-peers.ts'
import { openDriver } from './udp-driver.ts'
import type { UdpSocket } from './udp-socket.ts'

/** Longer than a silent member is suspected for. */
const floodMs = 6000
const validSignature = new Uint8Array(64).fill(1)

function createNetwork(size: number) {
  const clock = testClock()
  const sockets = new Map<string, EventEmitter>()
  const events: MembershipEvent[] = []
  const send = (from: Address, to: Address, bytes: Uint8Array): void => {
    clock.after(1, () =>
      sockets.get(to.host)?.emit('message', bytes, { address: from.host, port: from.port }),
    )
  }
  const peers = Array.from({ length: size }, (_, i) => {
    const address = { host: `203.0.113.${i + 1}`, port: 7000 }
    const socket = Object.assign(new EventEmitter(), {
      send: (bytes: Uint8Array, port: number, host: string, done: () => void): void => {
        send(address, { host, port }, bytes)
        done()
      },
    })
    sockets.set(address.host, socket)
    const self = { id: testKey(i).id, ...address, incarnation: 1 }
    const options = { tuning: wideTuning, random: seededRandom(i), sign: () => validSignature }
    let checks = 0
    const verify = (_key: Uint8Array, _bytes: Uint8Array, signature: Uint8Array): boolean => {
      checks++
      return signature[0] === 1
    }
    const machine = new Membership({ ...options, self, verify }, clock.now())
    const driver = openDriver<Message, MembershipEvent>({
      udp: { socket, address } as unknown as UdpSocket,
      machine,
      clock,
      meter: createMeter(),
      onEvent: event => void events.push(event),
      codec: {
        encode: message => encodeFrame(message, options.sign),
        decode: bytes => decodeFrame(bytes, verify),
      },
      isPlausible: (bytes, from) => isPlausibleFrame(bytes, from, address),
      isMember: from => machine.isMemberAddress(from),
    })
    driver.run(machine.join([{ host: '203.0.113.1', port: 7000 }], clock.now()))
    return { address, machine, checks: () => checks }
  })
  return { clock, events, peers, sockets }
}

const attacks = [
  { what: '50,000 junk datagrams per second from one address', networks: 1, perMs: 50, checksPerSMax: 40 },
  { what: '10,000 from a hundred networks', networks: 100, perMs: 10, checksPerSMax: 2600 },
]

for (const { what, networks, perMs, checksPerSMax } of attacks) {
  test(`members stay alive under ${what}`, async () => {
    const { clock, events, peers, sockets } = createNetwork(5)
    await clock.advance(10_000)
    assert.ok(peers.every(({ machine }) => machine.live().length === 4))
    events.length = 0
    const [victim] = peers
    const checksBefore = victim!.checks()
    const junk = Array.from({ length: networks }, (_, i) => {
      const from = { host: `198.51.${i}.1`, port: 9999 }
      const sender = { id: testKey(99).id, ...from, incarnation: 1, signature: validSignature }
      const frame = { sequence: 1, stamp: 1, updates: [], accusations: [], coordinate: new Uint8Array(0) }
      const message = {
        kind: 'ping',
        ...frame,
        sender: { ...sender, status: 'alive' },
        to: victim!.address,
      } as const
      return {
        from: { address: from.host, port: from.port },
        bytes: encodeFrame(message, () => new Uint8Array(64)),
      }
    })
    const socket = sockets.get(victim!.address.host)!
    for (let ms = 0; ms < floodMs; ms++) {
      for (let i = 0; i < perMs; i++) {
        const { from, bytes } = junk[(perMs * ms + i) % networks]!
        socket.emit('message', bytes, from)
      }
      await clock.advance(1)
    }
    const changes = events.filter(({ kind }) => kind !== 'sampled' && kind !== 'placed' && kind !== 'refused')
    assert.deepEqual(changes, [], 'no member is suspected')
    const checksPerS = (victim!.checks() - checksBefore) / (floodMs / 1000)
    assert.ok(checksPerS < checksPerSMax, `${checksPerS} signature checks per second`)
  })
}
