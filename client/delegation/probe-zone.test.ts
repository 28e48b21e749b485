import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { queryFor } from '../../resolver/io/dns-client.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { readMaster } from '../../resolver/zone/parse-zone-file.ts'
import { keysAt, probeZone, type Query } from './probe-zone.ts'

const zone = 'shop.example'
const { records } = readMaster('$TTL 60\n@ SOA ns host 1 1 1 1 1\n@ DNSKEY 257 3 15 Bw==\n', {
  origin: parseName(zone),
})
const key = [1, 1, 3, 15, 7]
const silence = () => Promise.reject(new Fault('net/unreachable', 'no answer'))

function server(flagsFor: (type: number) => number | undefined, held = records): Query {
  return async (name, type) => {
    const flags = flagsFor(type)
    if (flags === undefined) return silence()
    return { ...queryFor({ name, type }), flags, answers: held.filter(one => one.type === type) }
  }
}

const { AA } = flagBits
for (const [what, query, state, hasSoa, keys] of [
  ['has the zone', server(() => AA), 'served', true, [key]],
  ['refuses CAA', server(type => (type === types.CAA ? rcodes.REFUSED : AA)), 'partial', true, [key]],
  ['drops CAA', server(type => (type === types.CAA ? undefined : AA)), 'partial', true, [key]],
  ['has the name in a zone above', server(() => AA, []), 'enclosed', false, []],
  ['denies the name', server(() => AA | rcodes.NXDOMAIN, []), 'lame', false, []],
  ['answers from a cache', server(() => 0), 'lame', false, undefined],
  ['fails', server(() => AA | rcodes.SERVFAIL, []), 'lame', false, undefined],
] as const)
  test(`a server that ${what}`, async () => {
    assert.partialDeepStrictEqual(await probeZone(query, 'Shop.example'), { state, hasSoa })
    assert.deepEqual(
      (await keysAt(query, zone))?.map(rdata => [...rdata]),
      keys,
    )
  })

test('a silent server is a Fault, and has no keys', async () => {
  await assert.rejects(probeZone(silence, zone), { code: 'net/unreachable' })
  assert.equal(await keysAt(silence, zone), undefined)
})
