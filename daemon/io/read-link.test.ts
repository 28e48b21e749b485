import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readLinkCounters } from './read-link.ts'

const reader = (tables: Readonly<Record<string, string>>) => async (name: string) => tables[name] ?? ''

test('the counters are those of the interface with the default route, or else with the address', async () => {
  const local = 'docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0\n'
  const tables = {
    route: `${local}eth0\t00000000\t010200C0\t0003\t0\t0\t100\t00000000\t0\t0\t0\n`,
    dev: 'docker0: 1 2 0 0 0 0 0 0 3 4 0 0 0 0 0 0\n  eth0:50000000000 6 0 0 0 0 0 0 7000 8 0 0 0 0 0 0\n',
    snmp: 'Tcp: InSegs OutSegs RetransSegs\nTcp: 10 20 3\n',
  }
  const expected = { name: 'eth0', bytes: 7000, segments: 20, retransmitted: 3 }
  const entry = { netmask: '', family: 'IPv4', mac: '', internal: false, cidr: null } as const
  const interfaces = () => ({
    lo: [{ ...entry, address: '127.0.0.1', internal: true }],
    docker0: [{ ...entry, address: '172.17.0.1' }],
    eth0: [{ ...entry, address: '192.0.2.7' }],
  })
  const withoutDefault = reader({ ...tables, route: local })
  assert.deepEqual(await readLinkCounters('172.17.0.1', reader(tables), interfaces), expected)
  assert.deepEqual(await readLinkCounters('192.0.2.7', withoutDefault, interfaces), expected)
  assert.equal(await readLinkCounters('127.0.0.1', withoutDefault, interfaces), undefined)
  assert.equal(await readLinkCounters('192.0.2.7', reader({}), interfaces), undefined)
})
