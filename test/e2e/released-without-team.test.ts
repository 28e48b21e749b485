// An edge of today converts a private network that release 0.3.0 has filled. In the recording, ada has published shop
// and claimed shop.test with one TXT record, and ben has published wiki.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { chainApi } from '../../base/api/chain.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { History } from '../../client/team/history.ts'
import type { TeamList } from '../../client/team/team-requests.ts'
import { teamMethod } from '../../registry-contract/io/read-team.ts'
import { fetchSite } from '../harness/visitor.ts'
import { edge, suffix } from '../releases/sample-network.ts'
import { openReleasedNetwork, type ReleasedNetwork } from './released-network.ts'

describe('a private network without a team', () => {
  const stack = new AsyncDisposableStack()
  let network: ReleasedNetwork

  before(async () => {
    network = await openReleasedNetwork('0.3.0', { engine: 'off', archive: 'without-team.tar.gz' }, stack)
    await network.edge.printed(/the private network was converted/)
  })
  after(() => stack.disposeAsync())

  test('visitors get the sites, and no list of members', async () => {
    for (const site of ['shop', 'wiki'])
      assert.equal(`${(await fetchSite(edge, `${site}.${suffix}`, '/')).body}`, `the ${site}`)
    const body = { id: 1, method: teamMethod, params: ['latest'] }
    await assert.rejects(callEdge(edge, chainApi.rpc, { body }), { code: 'access/denied' })
  })

  test('each member keeps its own sites and domains, and gains no others', async () => {
    const { members } = (await network.run('ada', 'network members')) as TeamList
    assert.deepEqual(
      members.map(({ name, role }) => `${name} ${role}`),
      ['server edge', 'ada publisher', 'ben publisher'],
    )
    assert.deepEqual(members[1]!.sites, ['shop'])
    await network.run('ada', 'domain dns add shop.test later TXT added')
    assert.match(JSON.stringify(await network.run('ada', 'domain dns list shop.test')), /added.*kept/)
    await assert.rejects(network.run('ben', 'domain dns add shop.test other TXT no'), /no right/)
  })

  test('the edge administers the team, and converts it only once', async () => {
    await network.edge.stop()
    await network.resume()
    const onServer = (line: string) => network.run('server', `${line} --data ${network.folder}/edge`)
    await onServer('network role ada administrator')
    const { changes } = (await network.run('ada', 'network history')) as History
    const [role, conversion] = changes.filter(({ by, block }) => by === 'server' && block! > 0)
    assert.equal(conversion!.what, 'converted the network to a team')
    assert.equal(role!.block, conversion!.block! + 1)
  })
})
