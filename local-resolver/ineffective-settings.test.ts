import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ineffectiveSettings } from './ineffective-settings.ts'

const tablet = '02:00:5e:10:00:01'

function mistakesOf(...addresses: string[]): number {
  const clients = addresses.map(name => ({
    name,
    addresses: [name],
    usesCommonLists: true,
    block: [],
    rules: [],
  }))
  const neighbours = { hardwareOf: (address: string) => (address === '10.0.0.7' ? tablet : undefined) }
  const applied = { hosts: new Map(), records: new Map(), inlineRecords: [], neighbours }
  return ineffectiveSettings({ clients }, applied, []).length
}

test('finds a client that an earlier one hides', () => {
  assert.equal(mistakesOf('10.0.0.1', '10.0.0.1'), 1)
  assert.equal(mistakesOf('10.0.0.1', '10.0.0.1/32'), 1)
  assert.equal(mistakesOf('10.0.0.0/8', '10.0.1.0/24'), 1)
  assert.equal(mistakesOf('fd00::/48', 'FD00:0:0:1::/64'), 1)
  assert.equal(mistakesOf('fd77::99', 'fd77:0:0:0:0:0:0:99'), 1)
  assert.equal(mistakesOf('3a:5c:91:0e:77:b2', '3A-5C-91-0E-77-B2'), 1)
})

test('accepts an address within a network, and a network before a larger one', () => {
  assert.equal(mistakesOf('10.0.0.0/8', '10.0.0.1'), 0)
  assert.equal(mistakesOf('10.0.0.1', '10.0.0.0/24', '10.0.0.0/8', '::/0'), 0)
})

test("finds a client whose device has another client's hardware address", () => {
  assert.equal(mistakesOf('10.0.0.7', tablet), 1)
  assert.equal(mistakesOf(tablet.toUpperCase(), '10.0.0.7/32'), 1)
  assert.equal(mistakesOf('10.0.0.8', '10.0.0.0/24', tablet), 0)
})

test('takes an IPv4-mapped address for the IPv4 address', () => {
  assert.equal(mistakesOf('::ffff:10.0.0.1', '10.0.0.1'), 1)
  assert.equal(mistakesOf('::ffff:10.0.0.0/104', '10.0.1.0/24'), 1)
  assert.equal(mistakesOf('::10.0.0.1', '::ffff:10.0.0.2', '10.0.0.1'), 0)
})

test('finds a forwarder for addresses in place of a domain, and one that is the resolver', () => {
  const applied = { hosts: new Map(), records: new Map(), inlineRecords: [], neighbours: undefined }
  const mistakes = (line: string) =>
    ineffectiveSettings({ forward: [line] }, applied, ['127.0.0.1:5353']).join()
  for (const addresses of ['192.168.1.0/24', '192.168.1.1', 'fd00::/64'])
    assert.match(mistakes(`${addresses}=203.0.113.9`), /is not one.*in-addr\.arpa=/)
  for (const line of ['0.0.0.0:5353', 'lan=[::]:5353', '[::ffff:127.0.0.1]:5353'])
    assert.match(mistakes(line), /is this resolver/, line)
  for (const line of ['0/26.2.0.192.in-addr.arpa=203.0.113.9', '0.0.0.0:53', '127.0.0.2:5353'])
    assert.equal(mistakes(line), '', line)
})
