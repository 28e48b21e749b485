import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { serveTcp } from '../../../resolver/io/tcp.ts'
import { type Registrar, sendUpdate } from '../../../resolver/io/testing-srp-device.ts'
import { serveUdp } from '../../../resolver/io/udp.ts'
import { createSrpClient } from '../../../resolver/update/testing-srp-client.ts'
import { rcodeText } from '../../../resolver/wire/codes.ts'
import { decodeMessage, rcodeOf } from '../../../resolver/wire/message.ts'
import type { DomainRegistrar } from './io/discovery-proxy.ts'
import { parseSrpNames, SrpNames } from './srp-names.ts'
import { withSrp } from './srp-registrar.ts'
import { signedRegistration } from './testing-registrations.ts'

const clears = ['lamp', 'Lamp._hap._tcp']

async function setUp(names = new SrpNames()) {
  const log: string[] = []
  const record = await signedRegistration()
  const registrar: DomainRegistrar = {
    domain: 'lab.mysite',
    allow: [],
    async register(type, { name, hosts, port, isTied }, leaseMs) {
      log.push(`+${name} ${type} ${hosts} ${port} ${leaseMs / 1000} ${isTied}`)
      return { ...record, key: `${record.key}${port}` }
    },
    withdraw: async ({ key }) => void log.push(`-${key.slice(record.key.length)}`),
  }
  const other = Uint8Array.of(1)
  const state = { now: 0, registrars: [registrar] }
  const respond = withSrp(() => other, {
    names,
    suffix: 'inxt',
    edge: 'edge',
    registrars: () => state.registrars,
    now: () => state.now,
    isLocal: address => address.startsWith('192.0.2.'),
    log: silentLog,
  })
  /** The response code, or `other` if the responder behind it answered. */
  const send = async (packet: Uint8Array, address = '192.0.2.5'): Promise<string> => {
    const answer = respond(packet, { address, port: 1 }, 'tcp')!
    await new Promise(setImmediate)
    return answer === other ? 'other' : rcodeText(rcodeOf(decodeMessage(answer)))
  }
  return { respond, send, log, state }
}

const recordsOf = ({ key }: { key: string }, port = 5540): string => `
lamp A 192.0.2.5
lamp KEY ${key}
_hap._tcp PTR Lamp._hap._tcp
Lamp._hap._tcp SRV 0 0 ${port} lamp
Lamp._hap._tcp TXT x
`

test('a device registers, moves to another port, and leaves', async () => {
  const { send, log } = await setUp()
  const device = createSrpClient()
  const zone = 'lab.mysite.inxt'
  assert.equal(await send(device.update({ zone, records: recordsOf(device), clears })), 'NOERROR')
  assert.deepEqual(log.splice(0), ['+Lamp _hap._tcp 192.0.2.5 5540 7200 true'])
  assert.equal(await send(device.update({ zone, records: recordsOf(device, 9), clears })), 'NOERROR')
  assert.deepEqual(log.splice(0), ['+Lamp _hap._tcp 192.0.2.5 9 7200 true', '-5540'])
  const leaving = { zone, records: `lamp KEY ${device.key}\n`, clears: ['lamp'], leaseS: 0 }
  assert.equal(await send(device.update(leaving)), 'NOERROR')
  assert.deepEqual(log, ['-9'])
})

test('the first key keeps a name until its lease ends', async () => {
  const { send, state } = await setUp()
  const [first, second] = [createSrpClient(), createSrpClient()]
  const zone = 'default.service.arpa'
  const updateOf = (device: typeof first) => device.update({ zone, records: recordsOf(device), clears })
  assert.equal(await send(updateOf(first)), 'NOERROR')
  assert.equal(await send(updateOf(second)), 'YXDOMAIN')
  state.now = 15 * 86_400_000
  assert.equal(await send(updateOf(second)), 'NOERROR')
})

test('only devices of the own network register, and only below the domains of the proxy', async () => {
  const { send, state, log } = await setUp()
  const device = createSrpClient()
  const update = device.update({ zone: 'lab.mysite.inxt', records: recordsOf(device), clears })
  assert.equal(await send(update, '198.51.100.1'), 'REFUSED')
  const elsewhere = device.update({ zone: 'example.com', records: recordsOf(device), clears })
  assert.equal(await send(elsewhere), 'NOTAUTH')
  state.registrars = []
  assert.equal(await send(update), 'other')
  assert.deepEqual(log, [])
})

test('after a restart of the edge, names still belong to their devices', async () => {
  const [first, second] = [createSrpClient(), createSrpClient()]
  const zone = 'lab.mysite.inxt'
  const before = new SrpNames()
  const earlier = await setUp(before)
  assert.equal(await earlier.send(first.update({ zone, records: recordsOf(first), clears })), 'NOERROR')
  const names = new SrpNames(parseSrpNames(JSON.parse(before.text())))
  const { send, log } = await setUp(names)
  assert.equal(await send(second.update({ zone, records: recordsOf(second), clears })), 'YXDOMAIN')
  const leaving = { zone, records: `lamp KEY ${first.key}\n`, clears: ['lamp'], leaseS: 0 }
  assert.equal(await send(first.update(leaving)), 'NOERROR')
  assert.deepEqual(log, ['-5540'])
  for (const json of [undefined, { version: 2 }, { version: 1, names: [{ name: 'x', record: '!' }] }])
    assert.equal(parseSrpNames(json), undefined)
})

test('devices register over UDP and TCP', async () => {
  const { respond, log } = await setUp()
  const address = '127.0.0.1'
  const options = { address, port: 0, respond, meter: createMeter(), log: silentLog }
  // The devices of this test are on loopback.
  const local: typeof respond = (packet, client, transport) =>
    respond(packet, { ...client, address: '192.0.2.5' }, transport)
  for (const [transport, serve] of [
    ['udp', serveUdp],
    ['tcp', serveTcp],
  ] as const) {
    await using stack = new AsyncDisposableStack()
    const listener = await serve({ ...options, respond: local })
    stack.defer(() => listener.close())
    const device = createSrpClient()
    const to: Registrar = { address, port: listener.port, transport }
    const zone = 'lab.mysite.inxt'
    const text = `${transport} A 192.0.2.5\n${transport} KEY ${device.key}\n`
    const records = `${text}_hap._tcp PTR ${transport}._hap._tcp\n${transport}._hap._tcp SRV 0 0 9 ${transport}\n`
    const answer = await sendUpdate(
      to,
      device.update({ zone, records, clears: [transport, `${transport}._hap._tcp`] }),
    )
    const message = decodeMessage(answer)
    assert.equal(rcodeText(rcodeOf(message)), 'NOERROR')
    const granted = message.additionals[0]?.data
    assert.deepEqual(granted?.kind === 'options' && granted.options.map(({ code }) => code), [2])
  }
  assert.equal(log.length, 2)
})
