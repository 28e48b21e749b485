// An open network with public addresses and a public authority, which a stranger's edge joins.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type OpenNetwork, openNetworkMissing, prepareOpenNetwork, suffix } from '../bed/open-network.ts'
import { originSettings, startOrigin } from '../chaos/operators/api-origin.ts'
import {
  privateHosts,
  privateSite,
  publishPrivateSite,
  requireNothingAt,
  untilCounted,
  writePrivateSite,
} from '../chaos/operators/private-site.ts'
import { addPublisher, type Publisher } from '../chaos/operators/publisher.ts'
import { until } from '../harness/processes.ts'
import { Browser, lookUp } from '../harness/visitor.ts'

describe('trusted edges', { skip: openNetworkMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let network: OpenNetwork
  let publisher: Publisher

  before(async () => {
    network = await prepareOpenNetwork(3, stack)
    publisher = await addPublisher(network, network.regions[0]!.machine, stack)
    await network.chain.addNames([{ label: privateSite }, { label: 'plain' }], publisher.account)
    await startOrigin(network.bed, stack)
    await network.start(originSettings(network.bed), 2)
    await publisher.addNetwork()
  })
  after(() => stack.disposeAsync())

  test('a script must name the edges, but not for a static site', async () => {
    const folder = await writePrivateSite(network)
    // The profile that a founder gets lists no edges.
    const profile = join(network.folder, 'founder.json')
    const [rpc, { addresses }] = [network.operators[0]!.endpoint.url, network.chain]
    await writeFile(profile, JSON.stringify({ version: 1, suffix, rpc, addresses, edges: [] }))
    for (const words of [
      ['publish', folder],
      ['domain', 'claim', '--network', profile, 'other.example.org'],
    ])
      await assert.rejects(publisher.run([...words, privateSite, '--yes']), /needs a list of trusted edges/)
    assert.equal(await publisher.publish({ name: 'plain', attempted: 0, confirmed: 0 }), undefined)
    assert.match(await publisher.run(['secret', 'list', 'plain']), /plain has no secrets/)
  })

  test('an edge that joins later serves the static site, and gets nothing private', async () => {
    await publishPrivateSite(network, publisher)
    const late = await network.joinLate(originSettings(network.bed))
    await until('the new edge serves the static site', 120_000, async () => {
      const { status } = await new Browser(network.world.issuer).load(
        late.plan.address,
        `plain.${suffix}`,
        '/',
      )
      return status === 200 || undefined
    })
    await publisher.run(['publish', await writePrivateSite(network), privateSite, '--edges', 'all', '--yes'])
    await requireNothingAt(network, late)
  })

  test('a secret that opens a rule goes only to trusted edges, and private services are refused', async () => {
    const add = (...words: string[]) => publisher.run(['rule', 'add', ...words, '--path', '/staff', '--yes'])
    await assert.rejects(add('plain', 'block', '--except-header', 'X-Key: sesame'), /every edge could read/)
    await assert.rejects(add('plain', 'allow', '--header', 'X-Key: sesame'), /needs a list of trusted edges/)
    const { edges } = JSON.parse(await add(privateSite, 'allow', '--header', 'X-Key: sesame', '--json'))
    const trusted = network.operators.slice(0, 2).map(({ plan }) => plan.address)
    assert.deepEqual(edges.sort(), trusted.sort())
    assert.match(await publisher.run(['rule', 'list', privateSite]), /sesame/)
    const service = 'service register nas --type nas --port 7000 --under lab.plain --allow 192.0.2.1'
    await assert.rejects(publisher.run(service.split(' ')), /cannot keep services private/)
  })

  test('the secrets, data and domain move to the edges of a new list', async () => {
    const [first, , late] = network.operators
    const count = await untilCounted(network, first!, privateHosts[0]!)
    const { address } = late!.plan
    await assert.rejects(publisher.run(['secret', 'set', 'KEY', privateSite, '--edges', address]), /differs/)
    assert.match(await publisher.run(['trust', privateSite, '--edges', address]), /Only the trusted edges/)
    for (const host of privateHosts) assert.ok((await untilCounted(network, late!, host)) > count)
    assert.deepEqual(await lookUp(first!.plan.address, privateHosts[0]!, 'A'), [address])
  })

  test('a deploy key with the scope secrets signs the list, as for an owner that is a contract', async () => {
    const file = join(network.folder, 'plain.deploy-key.json')
    const grant = (scope: string) =>
      publisher.run(['key', 'deploy', 'new', 'plain', '--out', file, '--scope', scope, '--yes'])
    const choose = () =>
      publisher.run(['trust', 'plain', '--edges', network.operators[0]!.plan.address, '--wallet', file])
    await grant('logs')
    await assert.rejects(choose(), /lacks the scope "secrets"/)
    await grant('secrets')
    await choose()
    const { edges } = JSON.parse(await publisher.run(['trust', 'plain', '--json']))
    assert.equal(edges.filter(({ isTrusted }: { isTrusted: boolean }) => isTrusted).length, 1)
  })
})
