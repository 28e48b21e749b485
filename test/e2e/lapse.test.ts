// One of three edges hangs for good, and the chain moves on by weeks.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { chainApi } from '../../base/api/chain.ts'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { edgesInRegistry } from '../../client/edges/registry-from-edges.ts'
import { addressesOf, type Network, type NetworkEdge } from '../../client/network/network-profile.ts'
import { createRpc, type Rpc } from '../../registry-contract/io/json-rpc.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { startCommandProcess } from './command-process.ts'
import { publish } from './edge-view.ts'
import { allServe } from './suite-devnet.ts'

const soon = (what: string, isSo: () => Promise<boolean>) =>
  until(what, 120_000, async () => (await isSo()) || undefined)
const addressesIn = (edges: readonly { address: string }[]) => edges.map(({ address }) => address).sort()

describe('an abandoned edge', () => {
  const stack = new AsyncDisposableStack()
  const commands = startCommandProcess()
  let data: string
  let network: Network
  let live: NetworkEdge[]
  let dead: NetworkEdge
  let rpc: Rpc

  const addRule = (path: string) =>
    commands.run(['rule', 'add', 'mine', 'block', '--path', path, '--data', data])
  const inProfile = async () => addressesIn((await callEdge(live[0]!, chainApi.profile)).edges)
  async function lapsedOnChain(): Promise<string[]> {
    const edges = await edgesOn(rpc, await addressesOf(network))
    return edges.flatMap(({ addresses, isLapsed }) => (isLapsed ? addresses[0]! : []))
  }

  before(async () => {
    const place = stack.use(await reservePlace())
    data = join(place.folder, '.inxt')
    network = await stack.use(await startDevnet(place)).network()
    rpc = stack.adopt(createRpc({ url: network.rpc }), one => one.close())
    live = network.edges.slice(0, 2)
    dead = network.edges[2]!
    const site = join(place.folder, 'site')
    await mkdir(site)
    await writeFile(join(site, 'index.html'), 'mine')
    await allServe(network)
    await publish(data, site, 'mine', commands.run)
    process.kill(dead.pid, 'SIGSTOP')
    stack.defer(() => void process.kill(dead.pid, 'SIGCONT'))
  })
  after(() => {
    commands.stop()
    return stack.disposeAsync()
  })

  test('does not hold up rules once gossip has declared it dead', async () => {
    for (const edge of live)
      await soon('the edge is declared dead', async () =>
        (await callEdge(edge, edgeApi.status)).members.every(
          ({ host, standing }) => host !== dead.address || standing === 'dead',
        ),
      )
    const { stdout, stderr } = await addRule('/first')
    assert.match(stdout, /is active/, stderr)
    assert.match(stderr, /get\s+the\s+change\s+when\s+they\s+return/)
    const bans = await commands.run(['rule', 'bans', 'mine', '--data', data])
    assert.ok(bans.stderr.includes(dead.address), bans.stderr)
    assert.equal(bans.code, 0, 'an edge that is not in DNS bans nobody')
    const stats = await commands.run(['stats', 'mine', '--json', '--data', data])
    assert.equal(stats.code, 2, 'an edge that has just died has figures')
    assert.deepEqual(addressesIn(JSON.parse(stats.stdout).missingEdges), [dead.address])
  })

  test('lapses while the others renew, and leaves profiles, commands and warnings', async () => {
    await rpc.call('evm_increaseTime', [29 * 86_400])
    await rpc.call('evm_mine', [])
    await soon('the live edges renew', async () => `${await lapsedOnChain()}` === dead.address)
    for (const edge of live)
      await soon('the edge marks the entry, and reports no problem', async () => {
        const { edges } = await callEdge(edge, edgeApi.edges)
        const { problems = [] } = await callEdge(edge, edgeApi.status)
        const lapsed = edges.flatMap(({ addresses, isLapsed }) => (isLapsed ? addresses[0] : []))
        return (
          `${lapsed}` === dead.address && !problems.some(({ kind }) => ['edge', 'renewal'].includes(kind))
        )
      })
    assert.deepEqual(await inProfile(), addressesIn(live))
    const counted = await edgesInRegistry({ rpc, addresses: await addressesOf(network), edges: [] })
    assert.deepEqual(addressesIn(counted), addressesIn(live))
  })

  test('renews its entry when it returns', async () => {
    process.kill(dead.pid, 'SIGCONT')
    await soon('no entry has lapsed', async () => (await lapsedOnChain()).length === 0)
    await soon('the profile lists it', async () => (await inProfile()).includes(dead.address))
  })
})
