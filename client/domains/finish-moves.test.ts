import assert from 'node:assert/strict'
import { test } from 'node:test'
import { digestTypes, dsBytes, readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { requireMoveOver } from './finish-moves.ts'
import { keyOctets } from './guard-domain.ts'

const keyOf = (octet: number): string => `257 3 15 ${Buffer.alloc(32, octet).toString('base64')}`
const [ownKey, oldKey] = [keyOf(1), keyOf(2)]
const edge = { host: 'a.ns.cdn.example', addresses: ['192.0.2.1'] }
const provider = { host: 'ns.example.net', addresses: [] }

function finish(hosts: (typeof edge)[], keysWithDs: string[]): void {
  const apex = parseName('example.com')
  const ds = keyOctets(keysWithDs).map(key => dsBytes(readDnskey(apex, key)!, digestTypes.SHA256))
  const ownHosts = hosts.filter(host => host === edge)
  const parent = { ds, hosts, ownHosts, isDelegated: ownHosts.length > 0 }
  // The old provider publishes the key of the edges too.
  requireMoveOver('example.com', parent, { keys: [ownKey], otherKeys: [oldKey, ownKey] })
}

test('a domain keeps the old keys until its name servers have changed and the old DS record is gone', () => {
  assert.throws(() => finish([provider], [ownKey]), /still a name server/)
  assert.throws(() => finish([edge, provider], [ownKey]), /still a name server/)
  assert.throws(() => finish([edge], [ownKey, oldKey]), /still has the DS record of the old provider/)
  assert.doesNotThrow(() => finish([edge], [ownKey]))
  assert.doesNotThrow(() => finish([provider], []))
})
