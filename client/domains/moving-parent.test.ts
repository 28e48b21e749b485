import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dataOfEntry } from '../../resolver/changes/record-sets.ts'
import { leadsToOwnHosts } from './moving-parent.ts'

test('a subdomain has moved before its parent if the old provider names only the edges', () => {
  const ownHosts = ['a', 'b'].map(label => ({ host: `${label}.ns.cdn.example.net`, addresses: [] }))
  const hasMoved = (...hosts: string[]): boolean => {
    const referral = hosts.map(data => ({ data: dataOfEntry('NS', { ttlS: 60, data }) }))
    return leadsToOwnHosts(referral, { ownHosts })
  }
  assert.equal(hasMoved('A.ns.cdn.example.net.', 'b.ns.cdn.example.net.'), true)
  assert.equal(hasMoved('a.ns.cdn.example.net.', 'ns.provider.example.'), false)
  assert.equal(hasMoved(), false)
})
