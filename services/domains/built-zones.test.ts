import assert from 'node:assert/strict'
import { test } from 'node:test'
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
