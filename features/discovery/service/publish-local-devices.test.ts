import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { LinkService } from '../../../resolver/multicast/find-local-services.ts'
import { createLinkPublisher } from './publish-local-devices.ts'
import { signedRegistration } from './testing-registrations.ts'

const printer: LinkService = {
  name: 'Büro 2',
  type: '_ipp._tcp',
  subtypes: ['_color'],
  port: 631,
  text: [Buffer.from('rp=print'), Buffer.alloc(255), Buffer.alloc(255), Buffer.alloc(255), Buffer.alloc(255)],
  addresses: ['192.0.2.2'],
}

/** Registrations as `+name`, `-name`; refused ones as `!name`. */
async function setUp() {
  const log: string[] = []
  const names = new Map<SignedRecord, string>()
  const record = await signedRegistration()
  const state = { now: 0, isOnline: true }
  const publisher = createLinkPublisher({
    edge: () => 'edge',
    isTied: true,
    allow: [],
    now: () => state.now,
    async register(_type, { name, edge, isTied }) {
      if (!state.isOnline) throw new Fault('net/unreachable', 'no edge answers')
      assert.deepEqual([edge, isTied], ['edge', true])
      const own = { ...record }
      names.set(own, name)
      log.push(`+${name}`)
      return own
    },
    withdraw: async own => void log.push(`-${names.get(own)}`),
    onRefused: name => void log.push(`!${name}`),
  })
  /** Registering ends in the same turn. */
  const update = async (...services: LinkService[]): Promise<string[]> => {
    publisher.update(services)
    await new Promise(setImmediate)
    return log.splice(0)
  }
  return { publisher, update, state, log }
}

test('a device is registered once, renewed in time, and removed when it has gone', async () => {
  const { update, state } = await setUp()
  assert.deepEqual(await update(printer, printer), ['+Büro 2'])
  assert.deepEqual(await update(printer), [])
  state.now = 9 * 60_000
  assert.deepEqual(await update(printer), ['+Büro 2'])
  assert.deepEqual(await update({ ...printer, text: [Buffer.from('state=busy')] }), ['+Büro 2'])
  assert.deepEqual(await update({ ...printer, port: 632 }), ['+Büro 2', '-Büro 2'])
  assert.deepEqual(await update(), ['-Büro 2'])
})

test('without an edge it tries again later, and says so once', async () => {
  const { update, state, publisher, log } = await setUp()
  state.isOnline = false
  assert.deepEqual(await update(printer), ['!Büro 2'])
  assert.deepEqual(await update(printer), [])
  state.now = 30_000
  assert.deepEqual(await update(printer), [])
  state.isOnline = true
  state.now = 60_000
  assert.deepEqual(await update(printer), ['+Büro 2'])
  await publisher.close()
  assert.deepEqual(log, ['-Büro 2'])
})

test('a device that leaves while it is being registered is withdrawn', async () => {
  const { publisher, update } = await setUp()
  publisher.update([printer])
  assert.deepEqual(await update(), ['+Büro 2', '-Büro 2'])
})
