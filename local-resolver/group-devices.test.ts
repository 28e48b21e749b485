import assert from 'node:assert/strict'
import { test } from 'node:test'
import { groupDevices } from './group-devices.ts'

test('a device has its IPv6 addresses, and the devices behind a repeater stay apart', () => {
  const table: Record<string, string> = {
    'fd00::2': 'phone',
    '10.0.0.2': 'phone',
    '10.0.0.3': 'repeater',
    '10.0.0.4': 'repeater',
  }
  const seen = new Map(Object.keys(table).map((address, i) => [address, { firstAt: i, lastAt: 10 }]))
  assert.deepEqual(
    groupDevices([...Object.keys(table), '10.1.0.5'], address => table[address], seen),
    [
      { addresses: ['fd00::2', '10.0.0.2'], hardware: 'phone' },
      ...['10.0.0.3', '10.0.0.4', '10.1.0.5'].map(address => ({ addresses: [address], hardware: '' })),
    ],
  )
})

test('a device keeps its MAC address after new leases, also with one from before the start', () => {
  const seen = new Map([
    ['10.0.0.77', { firstAt: 6, lastAt: 9 }],
    ['10.0.0.40', { firstAt: 1, lastAt: 5 }],
  ])
  const addresses = [...seen.keys(), '10.0.0.12']
  assert.deepEqual(
    groupDevices(addresses, () => 'tablet', seen),
    [{ addresses, hardware: 'tablet' }],
  )
})
