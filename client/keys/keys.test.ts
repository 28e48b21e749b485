import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import type { TeamKey } from '../../registry-contract/names/roster.ts'
import { formatKeyToken, readKeyToken } from '../../registry-contract/signed/key-token.ts'
import { formatKeyName, parseKeyName } from './key-names.ts'
import { lastTransactionAt } from './last-transaction.ts'
import { type KeyTerms, parseKeyScopes, requireTerms } from './new-key.ts'
import { keysNamed } from './revoke-key.ts'

test('a token names its network and up to three edges, also with the longest suffix', () => {
  const edges = [1, 2, 3, 4].map(i => ({
    address: `10.0.0.${i}`,
    httpPort: 8000 + i,
    peerKey: `0x${`0${i}`.repeat(32)}`,
  }))
  const suffix = `${'a'.repeat(59)}.`.repeat(3).slice(0, 179).concat('b')
  const token = formatKeyToken(randomBytes(32), suffix, edges)
  assert.partialDeepStrictEqual(readKeyToken(token), { suffix })
  assert.deepEqual(readKeyToken(token)?.edges, edges.slice(0, 3))
  assert.deepEqual(readKeyToken(formatKeyToken(randomBytes(32), 'inxt'))?.edges, [])
  assert.equal(readKeyToken(token.slice(0, -4)), undefined)
})

test('every kind of key has a name, and a token in its place is not quoted', () => {
  for (const name of [
    'ci',
    'deploy:shop',
    'pin:shop',
    'purge:shop',
    'redis:shop',
    'dns:0/26.2.0.192.in-addr.arpa/acme',
    'dns:example.org/acme',
  ])
    assert.equal(formatKeyName(parseKeyName(name)), name)
  for (const text of [
    '',
    'deploy:',
    'other:shop',
    'dns:example.org',
    formatKeyToken(randomBytes(32), 'inxt'),
  ])
    assert.throws(
      () => parseKeyName(text),
      error => isFault(error, 'input/invalid') && error.message === 'this is not the name of a key',
    )
})

test('every valid key with a name is revoked, whatever name the contract has accepted', () => {
  for (const name of ['0xab', 'a'.repeat(63)]) assert.deepEqual(parseKeyName(name), { kind: 'key', name })
  const keys = [
    { account: 'first', name: 'ci' },
    { account: 'second', name: 'ci' },
    { account: 'revoked', name: 'ci', isRevoked: true },
    { account: 'expired', name: 'old', untilAt: 1 },
  ] as unknown as TeamKey[]
  const accounts = (name: string): string[] => keysNamed(keys, name, 2).map(({ account }) => account)
  assert.deepEqual(['ci', 'old', 'other'].map(accounts), [['first', 'second'], ['expired'], []])
})

test('a key that could not be used is refused before anything is sent', () => {
  const terms: KeyTerms = { name: 'ci', sites: ['a', 'a'], domains: [], scopes: ['publish'], untilAt: null }
  assert.deepEqual(requireTerms(terms).sites, ['a'])
  assert.deepEqual(
    requireTerms({ ...terms, sites: [], domains: ['Example.org.'], scopes: ['dns'] }).domains,
    ['example.org'],
  )
  assert.throws(() => requireTerms({ ...terms, name: 'My Key' }), /cannot be the name of a key/)
  assert.throws(() => requireTerms({ ...terms, sites: [] }), /the scope publish needs a site$/)
  assert.throws(() => requireTerms({ ...terms, sites: [], scopes: ['dns'] }), /needs a site or a domain/)
  assert.throws(() => requireTerms({ ...terms, domains: ['example.org'] }), /only the scope dns/)
  assert.throws(() => requireTerms({ ...terms, untilAt: Date.now() - 1 }), /would have expired/)
  assert.deepEqual(parseKeyScopes(['purge,logs', 'logs']), ['logs', 'purge'])
  assert.ok(!requireTerms({ ...terms, scopes: parseKeyScopes(['all']) }).scopes.includes('publish-previews'))
  assert.throws(() => parseKeyScopes(['manage']), /there is no scope "manage"/)
})

test('the last transaction of an account is found in any block', async () => {
  for (const blocks of [[], [0], [3, 7], [5, 5, 999], [1000]]) {
    const call = async (method: string, [first, second]: readonly unknown[]): Promise<unknown> => {
      if (method === 'eth_blockNumber') return '0x3e8'
      if (method === 'eth_getBlockByNumber') return { timestamp: first }
      return `0x${blocks.filter(block => block <= Number(second)).length}`
    }
    const last = blocks.at(-1)
    assert.equal(await lastTransactionAt({ call } as Rpc, '0x', 0), last && 1000 * last)
  }
})
