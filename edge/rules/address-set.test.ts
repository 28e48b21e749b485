import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressText, isInNetworks, parseIpNetwork } from '../../base/ip-address.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { addressSetOf, hasAddress, unionOf } from './address-set.ts'

test('a union of sets has the addresses that a search of all networks finds', () => {
  const random = seededRandom(1)
  const address = (): Uint8Array => {
    const octets = new Uint8Array(integerBelow(random, 2) ? 4 : 16).fill(integerBelow(random, 2) ? 0 : 255)
    return octets.fill(integerBelow(random, 256), -1)
  }
  for (let count = 0; count < 60; count++) {
    const networks = Array.from({ length: count }, address).map(octets => ({
      octets,
      bits: 8 * octets.length - integerBelow(random, 7),
    }))
    const set = unionOf([addressSetOf(networks.slice(0, 9)), addressSetOf(networks.slice(9))])
    for (const text of Array.from({ length: 100 }, () => addressText(address())))
      assert.equal(hasAddress(set, text), isInNetworks(text, networks), text)
  }
})

test('mapped addresses count as IPv4, and a text that is no address is in no set', () => {
  for (const [network, address, expected] of [
    ['192.0.2.0/24', '::ffff:192.0.2.1', true],
    ['::ffff:192.0.2.1', '192.0.2.1', true],
    ['fe80::/10', 'fe80::1%eth0', true],
    ['::/0', '192.0.2.1', false],
    ['::/0', '', false],
    ['0.0.0.0/0', '', false],
  ] as const)
    assert.equal(hasAddress(addressSetOf([parseIpNetwork(network)!]), address), expected, address)
})
