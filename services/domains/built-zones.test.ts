import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClockHistory } from '../../base/clock-history.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { adding, edited, logWith } from '../../resolver/changes/testing-changes.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { createZoneLookup } from '../../resolver/zone/look-up-name.ts'
import { BuiltZones, type BuiltZonesOptions } from './built-zones.ts'

test('changes are answered while a new ALIAS is looked up, and its host keeps its address until then', async () => {
  const target = { isTried: false, addresses: undefined as string[] | undefined }
  const zones = new BuiltZones({
    host: {
      settings: settingsFrom([]),
      date: Date.now,
      clockHistory: realClockHistory,
      peers: { live: () => [] },
      registry: { labelOf() {} },
    },
    names: {},
    logs: { admittedBy() {} },
    aliases: { get: () => target },
    knowledge: {},
  } as unknown as BuiltZonesOptions)
  const answersOf = (log: ChangeLog): string[] => {
    zones.update(log, { claim: {}, delegation: { hosts: [], ttlS: 60 } } as never)
    const { zone } = zones.get('example.com')!
    return ['shop', 'new'].map(host => {
      const name = parseName(`${host}.example.com`)
      const { kind } = createZoneLookup([zone])({ name, type: types.A, class: classes.IN })
      const set = zone.node(name, zone.apex)?.rrset(types.A)
      return set !== undefined && 'data' in set ? dataText(set.data[0]!, types.A) : kind
    })
  }
  const first = await logWith('shop A 192.0.2.1')
  assert.deepEqual(answersOf(first), ['192.0.2.1', 'nxdomain'])
  const aliased = await edited(first, draft => {
    draft.remove('shop', 'A', '192.0.2.1')
    adding('shop ALIAS slow.example.')(draft)
  })
  assert.deepEqual(answersOf(aliased), ['192.0.2.1', 'nxdomain'])
  const later = await edited(aliased, adding('new A 192.0.2.2'))
  assert.deepEqual(answersOf(later), ['192.0.2.1', '192.0.2.2'])
  const affected = ['slow.example.', 'other.example.'].map(host => zones.domainsWithTarget(new Set([host])))
  assert.deepEqual(affected, [['example.com'], []])
  target.isTried = true
  assert.deepEqual(answersOf(later), ['error', '192.0.2.2'])
  target.addresses = ['192.0.2.3']
  assert.deepEqual(answersOf(later), ['192.0.2.3', '192.0.2.2'])
})

const hourMs = 3_600_000
const yearMs = 365 * 24 * hourMs

/** A zone with a secondary, on an edge whose clock has been right for a day. */
async function edgeWithSecondary() {
  let [steady, errorMs] = [0, 0]
  const date = (): number => Date.UTC(2028, 0) + steady + errorMs
  const clockHistory = new ClockHistory(() => steady, date)
  const peers = { live: () => [] }
  const host = { settings: settingsFrom([]), date, clockHistory, peers, registry: { labelOf() {} } }
  const logs = { admittedBy() {} }
  const zones = new BuiltZones({ host, logs, names: {}, knowledge: {} } as unknown as BuiltZonesOptions)
  const secondaries = [{ address: '192.0.2.53', port: 53, key: 'ab'.repeat(32) }]
  let log = await edited(await logWith(), draft => Object.assign(draft.extras, { secondaries }))
  steady += 24 * hourMs
  /** Sets the error of the clock, waits, changes the zone, and returns its serial. */
  return async (newErrorMs: number, waitMs = 60_000): Promise<number> => {
    errorMs = newErrorMs
    clockHistory.date()
    steady += waitMs
    log = await edited(log, adding(`h${steady} A 192.0.2.1`))
    zones.update(log, { claim: {}, delegation: { hosts: [], ttlS: 60 } } as never)
    const [soa] = zones.get('example.com')!.zone.soa(log.apex).data
    return (soa as { serial: number }).serial
  }
}

for (const hours of [0.1, 5])
  test(`a change raises the serial at once after a clock was behind for ${hours} hours`, async () => {
    const change = await edgeWithSecondary()
    const before = await change(0)
    await change(-yearMs, hours * hourMs)
    assert.ok((await change(0)) > before)
  })

test('the serial follows a jump ahead only after an hour, however often the clock is corrected', async () => {
  const change = await edgeWithSecondary()
  let serial = await change(0)
  for (const errorMs of [yearMs, 0, yearMs, 0]) assert.equal(await change(errorMs), ++serial)
  assert.equal(await change(yearMs, hourMs), serial + 2 + yearMs / hourMs)
})
