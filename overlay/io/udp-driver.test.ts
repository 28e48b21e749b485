import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { decodeFrame, encodeFrame, isPlausibleFrame, type Message } from '../membership/frame-format.ts'
import { Membership } from '../membership/membership.ts'
import type { MembershipEvent } from '../membership/membership-event.ts'
import { type MembershipTuning, wideTuning } from '../membership/membership-options.ts'
import type { Address } from '../peer-address.ts'
import { createVerify } from '../signature.ts'
import { testKey } from '../testing-peers.ts'
import { type Driver, openDriver } from './udp-driver.ts'
import { openSocket } from './udp-socket.ts'

const tuning: MembershipTuning = {
  ...wideTuning,
  probeIntervalMs: 60,
  probeTimeoutMs: 25,
  joinRetryMs: 60,
  syncIntervalMs: 1000,
}

async function openPeer(number: number, bootstraps: Address[]) {
  const udp = await openSocket({ host: '127.0.0.1', port: 0 })
  const { id, sign } = testKey(number)
  const verify = createVerify()
  const meter = createMeter()
  const events: MembershipEvent[] = []
  const self = { id, ...udp.address, incarnation: Math.floor(realClock.now() / 1000) }
  const random = seededRandom(number)
  const machine = new Membership({ tuning, self, random, sign, verify }, realClock.now())
  const driver: Driver<Message, MembershipEvent> = openDriver({
    udp,
    machine,
    clock: realClock,
    meter,
    onEvent: event => void events.push(event),
    codec: { encode: message => encodeFrame(message, sign), decode: bytes => decodeFrame(bytes, verify) },
    isPlausible: (bytes, from) => isPlausibleFrame(bytes, from, udp.address),
    isMember: from => machine.isMemberAddress(from),
  })
  driver.run(machine.join(bootstraps, realClock.now()))
  return { id, address: udp.address, machine, driver, meter, events }
}

describe('membership over UDP', () => {
  test('three peers find each other and notice a stopped and a leaving one', async () => {
    const a = await openPeer(1, [])
    const b = await openPeer(2, [a.address])
    const c = await openPeer(3, [a.address])
    const peers = [a, b, c]
    await eventually('all peers know each other', () => peers.every(peer => peer.machine.live().length === 2))
    await c.driver.close()
    await eventually('the stopped peer is removed', () =>
      [a, b].every(peer => peer.machine.members().some(m => m.id === c.id && m.status === 'dead')),
    )
    b.driver.run(b.machine.leave())
    await b.driver.close()
    await eventually('the leaving peer is removed', () =>
      a.events.some(e => e.kind === 'left' && e.member.id === b.id),
    )
    await a.driver.close()
    await a.driver.close()
  })

  test('counts invalid datagrams', async () => {
    const a = await openPeer(1, [])
    const unknown = createSocket('udp4')
    const send = (bytes: Uint8Array): Promise<void> =>
      new Promise(done => unknown.send(bytes, a.address.port, a.address.host, () => done()))
    const read = (name: string): number => a.meter.read()[`overlay.frames.${name}`] ?? 0
    for (const bytes of [new Uint8Array(0), new Uint8Array(2000), Buffer.from('GET / HTTP/1.1\r\n')])
      await send(bytes)
    await eventually('all datagrams are rejected', () => read('implausible') === 3)
    await new Promise<void>(done => unknown.close(() => done()))
    await a.driver.close()
  })

  test('throws a Fault that names a port in use', async () => {
    const a = await openSocket({ host: '127.0.0.1', port: 0 })
    await assert.rejects(
      openSocket(a.address),
      error => isFault(error, 'net/port-taken') && error.message.includes(String(a.address.port)),
    )
    await new Promise<void>(done => a.socket.close(() => done()))
  })
})
