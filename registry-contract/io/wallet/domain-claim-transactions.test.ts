import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { fromHex } from '../../../base/bytes.ts'
import { type Fault, isFault } from '../../../base/fault.ts'
import { childNode } from '../../names/label.ts'
import { createEdgeKey, type EdgeKey } from '../../names/testing-edge-keys.ts'
import { type Devchain, startDevchain } from '../deployment/testing-chain.ts'
import {
  claimCall,
  claimOf,
  claimsOn,
  edgesOn,
  labelOn,
  releaseCall,
  requireDomain,
} from './domain-claim-transactions.ts'

test('typed domains are normalised or rejected', () => {
  const rows: [typed: string, domain: string | undefined][] = [
    ['example.com', 'example.com'],
    ['Example.COM.', 'example.com'],
    ['bücher.example', 'xn--bcher-kva.example'],
    ['_acme-challenge.example.org', '_acme-challenge.example.org'],
    ['0/26.2.0.192.IN-ADDR.ARPA.', '0/26.2.0.192.in-addr.arpa'],
    ...[
      '',
      '.',
      'a..b',
      '-a.com',
      'a.com/b.html',
      '192.0.2.0/24',
      '127.0.0.1',
      'a b.com',
      `${'a'.repeat(64)}.com`,
    ].map((typed): [string, undefined] => [typed, undefined]),
  ]
  for (const [typed, domain] of rows) {
    if (domain !== undefined) assert.equal(requireDomain(typed), domain)
    else
      assert.throws(
        () => requireDomain(typed),
        (error: Fault) => isFault(error, 'name/invalid'),
        typed,
      )
  }
})

describe('claims on a chain', () => {
  let chain: Devchain
  before(async () => {
    chain = await startDevchain()
  })
  after(() => chain.stop())

  test('claims are created, changed and released, independently of those of others', async () => {
    const { rpc, addresses } = chain
    const [mine, theirs] = await Promise.all([chain.wallet(0), chain.wallet(1)])
    const domain = 'shop.example'
    const claims = [
      claimOf(addresses, domain, mine.address, 'first'),
      claimOf(addresses, domain, theirs.address, 'theirs'),
      claimOf(addresses, domain, mine.address, 'second'),
    ]
    const registrar = await chain.registrar(0)
    for (const label of ['first', 'second', 'theirs']) await registrar.register(label)
    await mine.send(claimCall(addresses, claims[0]!))
    await theirs.send(claimCall(addresses, claims[1]!))
    await mine.send(claimCall(addresses, claims[2]!))
    const byOwner = [claims[1]!, claims[2]!].sort((a, b) => (a.owner < b.owner ? -1 : 1))
    assert.deepEqual(await claimsOn(rpc, addresses, domain), byOwner)
    assert.deepEqual(await claimsOn(rpc, addresses, 'other.example'), [])
    await theirs.send(releaseCall(addresses, domain))
    assert.deepEqual(await claimsOn(rpc, addresses, domain), [claims[2]])
    await registrar.transfer('second', theirs.address)
    assert.deepEqual(await claimsOn(rpc, addresses, domain), [], 'the site has another owner')
    await assert.rejects(theirs.send(releaseCall(addresses, domain)), (error: Fault) =>
      isFault(error, 'chain/reverted'),
    )
  })

  test('the label of a site and the registered edges are read', async () => {
    const { rpc, addresses } = chain
    await (await chain.registrar(0)).register('mysite')
    assert.equal(await labelOn(rpc, addresses, childNode(addresses.suffixNode, 'mysite')), 'mysite')
    assert.equal(await labelOn(rpc, addresses, childNode(addresses.suffixNode, 'nobodys')), undefined)
    const place = { address: '192.0.2.1', dnsPort: 53, httpPort: 80, overlayPort: 4001 }
    const keys = [1, 2].map(createEdgeKey)
    const signBy = (key: EdgeKey) => (bytes: Uint8Array) => fromHex(key.sign(bytes))!
    const operators = await Promise.all([chain.operator(0), chain.operator(1)])
    for (const [i, operator] of operators.entries())
      await operator.registerEdge({ ...place, peerKey: keys[i]!.peerKey }, signBy(keys[i]!))
    const moved = { ...place, peerKey: keys[0]!.peerKey, address: '192.0.2.7' }
    await operators[0]!.registerEdge(moved, signBy(keys[0]!))
    await (await chain.wallet(1)).send(operators[1]!.calls.unbond(keys[1]!.peerKey))
    // An entry without the signature of the edge does not count.
    const otherOperator = await chain.operator(2)
    await otherOperator.registerEdge({ ...place, peerKey: keys[0]!.peerKey }, signBy(keys[1]!))
    assert.deepEqual(await edgesOn(rpc, addresses), [
      {
        peerKey: keys[0]!.peerKey,
        owner: operators[0]!.address,
        operatorKey: operators[0]!.address,
        addresses: ['192.0.2.7'],
        dnsPort: 53,
        httpPort: 80,
        httpsPort: 0,
        overlayPort: 4001,
      },
    ])
  })
})
