import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientFilter, isInLocalNetwork } from './allowed-clients.ts'

const addresses = (...networks: string[]) =>
  networks.map(cidr => ({
    cidr,
    address: cidr.split('/')[0]!,
    family: cidr.includes(':') ? ('IPv6' as const) : ('IPv4' as const),
  }))

const interfaces = {
  lan: addresses('192.168.1.2/24', '2001:db8:1::2/128', 'fd00::2/64', 'fe80::2/64'),
  wan: addresses('203.0.113.2/24', '10.9.0.2/16', '2001:db8:9::2/64', 'fe80::9/64'),
  provider: addresses('100.64.0.2/10'),
  wrong: addresses('172.16.0.2/8'),
}

test('local networks are those of a home that the machine is attached to', () => {
  for (const client of ['192.168.1.50', '2001:db8:1::50', 'fd00::50', 'fe80::50%lan'])
    assert.ok(isInLocalNetwork(client, interfaces), client)
  const routed = ['192.168.2.50', '2001:db8:2::50', '198.51.100.1']
  const strangers = ['203.0.113.3', '10.9.0.3', '2001:db8:9::3', 'fe80::50%wan', '100.64.0.3', '172.1.0.1']
  for (const client of [...routed, ...strangers]) assert.ok(!isInLocalNetwork(client, interfaces), client)
})

test('an interface without a private IPv4 address admits no IPv6 neighbour', () => {
  for (const ipv4 of [[], ['169.254.0.2/16']]) {
    const server = { eth0: addresses(...ipv4, '2001:db8:9::2/64', 'fe80::9/64') }
    for (const client of ['2001:db8:9::3', 'fe80::50%eth0'])
      assert.ok(!isInLocalNetwork(client, server), client)
  }
})

test('"local" can stand beside networks', () => {
  const isAllowed = clientFilter(['local', '198.51.100.0/25'])
  assert.deepEqual(['198.51.100.1', '198.51.100.200'].map(isAllowed), [true, false])
  assert.throws(() => clientFilter(['locale']), { code: 'input/invalid' })
})
