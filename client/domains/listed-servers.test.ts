import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { checkListedServers } from './listed-servers.ts'

const own = { host: 'a.ns.cdn.example', addresses: ['192.0.2.1'] }
const old = { host: 'ns1.old.example', addresses: ['198.51.100.1'] }
const lame = { host: 'ns2.old.example', addresses: ['198.51.100.2'] }
const mistyped = { host: 'b.ns.cnd.example', addresses: [] }

function check(ownHosts: NameServer[], others: NameServer[], partners: NameServer[] = []) {
  const parent = {
    isDelegated: ownHosts.length > 0,
    hosts: [...ownHosts, ...others, ...partners],
    ownHosts,
    otherServers: others.flatMap(({ addresses }) => addresses),
  }
  return checkListedServers('shop.example', parent, async (_, asked) => asked.includes(old.addresses[0]!))
}

test('a listed name server is a problem if it has no address, or does not answer', async () => {
  const { problems, otherServers } = await check([own], [mistyped, old, lame])
  assert.deepEqual(problems, [
    'no address of the name server b.ns.cnd.example is found: correct or remove it at the registrar',
    'the name server ns2.old.example does not answer for shop.example: ' +
      "unless this machine's network blocks port 53, correct or remove it at the registrar",
  ])
  assert.deepEqual(otherServers, old.addresses)
})

test('another provider that answers is only a note', async () => {
  const onlyIpv6 = { host: 'ns6.old.example', addresses: ['2001:db8::1'] }
  const { problems, notes, otherHosts } = await check([own], [old, onlyIpv6])
  assert.deepEqual(problems, [])
  assert.deepEqual(otherHosts, [old.host, onlyIpv6.host])
  assert.match(notes.join(), /^some resolvers ask another provider, .* lists ns1\.old\.example, ns6/)
})

test('a name server of the edges is not blamed for another one at its address', async () => {
  const { problems } = await check([own], [{ host: 'ns.old.example', addresses: own.addresses }])
  assert.equal(problems.length, 1)
  assert.match(problems[0]!, /ns\.old\.example/)
})

test('partners, missing glue and a domain that has not moved are left to other checks', async () => {
  const withoutGlue = { host: 'ns1.token.shop.example', addresses: [] }
  for (const found of [await check([own, withoutGlue], [], [lame]), await check([], [old, lame, mistyped])])
    assert.deepEqual([found.problems, found.notes, found.otherHosts], [[], [], []])
})
