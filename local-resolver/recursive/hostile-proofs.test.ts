// Proofs that hostile servers could misuse, and limits on the work that they can cause.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { algorithms } from '../../resolver/dnssec/algorithms.ts'
import { signingKey } from '../../resolver/dnssec/dnskey.ts'
import { type ChainName, nsec3Chain, nsecSet } from '../../resolver/dnssec/nsec.ts'
import { signSet } from '../../resolver/dnssec/rrsig.ts'
import { checkSet, newEffort } from '../../resolver/dnssec/verify-signatures.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import { DenialCache } from './denial-cache.ts'
import { type NsecLink, nsecProvesMissing, nsecProvesNodata, nsecProvesWildcard } from './nsec-proof.ts'
import {
  type Nsec3Link,
  nsec3Link,
  nsec3ProvesMissing,
  nsec3ProvesNodata,
  nsec3TypesOf,
} from './nsec3-proof.ts'

const zone = parseName('example')
const at = (label: string): Name => (label === '@' ? zone : parseName(`${label}.example`))
const { A, AAAA, CNAME, DNAME, DS, NS, SOA, MX } = types

function link(owner: string, next: string, ...present: number[]): NsecLink {
  return { owner: at(owner), next: at(next), types: new Set(present) }
}
const apex = link('@', 'b', SOA, NS)
const cut = link('b', 'd', NS)

describe('NSEC', () => {
  const rows: [what: string, isProved: boolean, expected: boolean][] = [
    ['a name between two links does not exist', nsecProvesMissing([cut, apex], at('c'), zone), true],
    ['a wildcard could exist', nsecProvesMissing([cut], at('c'), zone), false],
    ['a delegation says nothing about names below', nsecProvesMissing([cut, apex], at('x.b'), zone), false],
    ['nor does a DNAME', nsecProvesMissing([link('b', 'd', DNAME), apex], at('x.b'), zone), false],
    ['a name with names below exists', nsecProvesMissing([link('b', 'x.d', A), apex], at('d'), zone), false],
    ['and has no data', nsecProvesNodata([link('b', 'x.d', A)], at('d'), A, zone), true],
    ['the last link leads to the apex', nsecProvesMissing([link('y', '@', A), apex], at('z'), zone), true],
    ['a name lacks a type', nsecProvesNodata([link('c', 'd', A)], at('c'), MX, zone), true],
    ['or has it', nsecProvesNodata([link('c', 'd', A)], at('c'), A, zone), false],
    ['an alias has every type', nsecProvesNodata([link('c', 'd', CNAME)], at('c'), A, zone), false],
    ['the parent denies DS', nsecProvesNodata([cut], at('b'), DS, zone), true],
    ['but no data of the child', nsecProvesNodata([cut], at('b'), A, zone), false],
    ['the child cannot deny its DS', nsecProvesNodata([apex], zone, DS, zone), false],
    ['a wildcard was right to answer', nsecProvesWildcard([cut], at('c'), zone, zone), true],
    ['a closer name exists', nsecProvesWildcard([link('b', 'x.c', A)], at('a.c'), zone, zone), false],
  ]
  for (const [what, isProved, expected] of rows) test(what, () => assert.equal(isProved, expected))
})

describe('NSEC3', () => {
  const names: ChainName[] = [
    { name: zone, types: [SOA, NS], isSigned: true },
    { name: at('www'), types: [A], isSigned: true },
    { name: at('cut'), types: [NS], isSigned: false },
  ]
  const links = nsec3Chain(zone, names, 300).map(set => nsec3Link(set)!)
  const optOut = links.map((link): Nsec3Link => ({ ...link, isOptOut: true }))
  const rows: [what: string, found: unknown, expected: unknown][] = [
    ['a name does not exist', nsec3ProvesMissing(links, at('nothing'), zone), 'proved'],
    ['it may be an unsigned delegation', nsec3ProvesMissing(optOut, at('nothing'), zone), 'insecure'],
    ['a delegation says nothing about names below', nsec3ProvesMissing(links, at('x.cut'), zone), 'missing'],
    ['a name lacks a type', nsec3ProvesNodata(links, at('www'), AAAA, zone), 'proved'],
    ['or has it', nsec3ProvesNodata(links, at('www'), A, zone), 'missing'],
    ['the parent denies DS', nsec3ProvesNodata(links, at('cut'), DS, zone), 'proved'],
    ['but no data of the child', nsec3ProvesNodata(links, at('cut'), A, zone), 'missing'],
    ['another delegation is not this name', nsec3TypesOf(links, at('www'))?.has(NS), false],
    ['without links nothing is proved', nsec3ProvesMissing([], at('nothing'), zone), 'missing'],
  ]
  for (const [what, found, expected] of rows) test(what, () => assert.equal(found, expected))
  test('a name with many labels is denied too', () => {
    const deep = parseName(`${'a.'.repeat(120)}example`)
    assert.equal(nsec3ProvesMissing(links, deep, zone), 'proved')
  })
})

test('many keys with one tag and many signatures cost at most 32 checks', () => {
  const key = signingKey(zone, true, algorithms.ECDSAP256SHA256, new Uint8Array(32).fill(1))
  const other = signingKey(zone, true, algorithms.ECDSAP256SHA256, new Uint8Array(32).fill(2))
  const data = [{ kind: 'address', bytes: Uint8Array.of(192, 0, 2, 1) } as const]
  const set = { name: at('www'), type: A, ttlS: 60, data, signatures: [] }
  const signature = signSet(set, { ...other, tag: key.tag }, { inceptionAtS: 0, expirationAtS: 1000 })
  const effort = newEffort()
  const keys = new Array(100).fill(key)
  const checked = checkSet({ ...set, signatures: new Array(100).fill(signature) }, keys, 500, effort)
  assert.ok('code' in checked)
  assert.equal(effort.checksLeft, 0)
})

test('the proofs of a hostile zone take limited memory, and leave those of others', () => {
  const cache = new DenialCache()
  const add = (apex: string, owner: string, next: string, present: readonly number[]): void => {
    const soa = { name: parseName(apex), type: SOA, ttlS: 60, data: [], signatures: [] }
    cache.add([soa, nsecSet(parseName(owner), parseName(next), present, 60)], 1000)
  }
  const isDenied = (name: string): boolean => cache.find(parseName(name), AAAA, 0) !== undefined
  add('example', 'www.example', 'example', [A])
  const many = Array.from({ length: 20_000 }, (_, i) => 1000 + i)
  for (let i = 0; i < 6; i++) add('hostile', `n${i}.hostile`, 'z.hostile', many)
  assert.deepEqual(['n0.hostile', 'n5.hostile', 'www.example'].map(isDenied), [false, true, true])
})
