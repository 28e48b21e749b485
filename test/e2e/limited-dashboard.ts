// Tests of what the dashboard of an edge shows on loopback. They run on the network of another test file.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { addDenyRule } from '../../client/content/deny-rules.ts'
import { edgeSettings } from '../../client/server/edge-settings.ts'
import { dashboardOfEdge } from '../../dashboard/server/edge-dashboard.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { createDashboardClient } from '../dashboard-client.ts'
import { until } from '../harness/processes.ts'
import type { TeamNetwork } from './team-network.ts'

interface Members {
  readonly team: TeamNetwork
  readonly administrator: Wallet
  readonly admit: (name: string, invitation: string) => Promise<Wallet>
}

/** Needs the sites `shop` and `intranet`, and the domain hosts.test. */
export function describeLimitedDashboard(members: () => Members): void {
  test('the dashboard of an edge shows each visitor only what that visitor may see', async () => {
    const { team, administrator, admit } = members()
    const { data } = team.edges[0]!
    // The removal of a member has closed the first invitation.
    const { invitation } = await team.json<{ invitation: string }>(
      'server',
      `network invite publisher --data ${data}`,
    )
    const viewer = await admit('vera', invitation)
    await team.change({ kind: 'role', account: viewer.address, role: 'viewer', sites: ['shop'] })
    await team.json('server', `key new deploy-intranet --site intranet --scope publish --yes --data ${data}`)
    const options = { data, config: join(data, 'edge.json'), set: [], preset: 'internet' }
    await using dashboard = dashboardOfEdge(options, (await edgeSettings(options)).settings, async () => [])
    const sites = `/site-page?owner=${administrator.address}`
    const shownTo = async (wallet: Wallet): Promise<string[]> => {
      const page = createDashboardClient(dashboard)
      await page.signIn(wallet)
      const perform = async (name: string, input: object) =>
        JSON.stringify(await page.act(wallet, 'operation', { name, input }))
      return [
        await perform('member.history', { limit: 1000 }),
        await perform('key.list', {}),
        await page.get(sites),
        await page.get('/visitor'),
        await page.get('/network'),
      ]
    }
    const foreign = /intranet|hosts\.test/
    // The page of the edges names the sites that they refuse.
    await addDenyRule({ data, rule: 'intranet' })
    await until(
      'intranet is refused',
      60_000,
      async () => foreign.test((await shownTo(administrator)).at(-1)!) || undefined,
    )
    for (const text of await shownTo(administrator)) assert.match(text, foreign)
    const limited = await shownTo(viewer)
    for (const text of limited) assert.doesNotMatch(text, foreign)
    assert.match(limited[0]!, /^\{"result".*shop/)
    assert.match(limited[2]!, /"shop"/)

    const stranger = createDashboardClient(dashboard)
    const edges = await stranger.get('/network')
    assert.equal(JSON.parse(edges).edges[0].report.sites, 0)
    assert.doesNotMatch(edges, foreign)
    for (const path of [sites, '/publications?names=shop', '/domain?name=hosts.test'])
      await assert.rejects(stranger.get(path), /not signed in/)
    assert.match((await stranger.post('/do/site', { name: 'shop' })).text, /not signed in/)
  })
}
