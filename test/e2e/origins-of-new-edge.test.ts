// A server joins a private network in which one of two origins refuses connections.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { startPrivateEdge } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { outputOf, until } from '../harness/processes.ts'
import { startTeamNetwork } from './team-network.ts'

test('`edge join` names the origins that fail from the new server, and strangers cannot ask', async () => {
  await using stack = new AsyncDisposableStack()
  const place = await reservePlace()
  const allowed = ['origin.privateNetworks=127.0.0.1/32', 'origin.ports=1-65535']
  const team = await startTeamNetwork(1, stack, [allowed], place)
  await team.json('ada', `network join ${team.invitation} --as ada`)
  for (const site of ['open', 'closed']) {
    const server = createServer((_, response) => response.end('page'))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const close = () => server.close().closeAllConnections()
    stack.defer(close)
    await team.json('ada', `proxy ${site} http://127.0.0.1:${(server.address() as AddressInfo).port} --yes`)
    if (site === 'closed') close()
  }
  const invited = await team.run('server', `network invite edge --data ${team.edges[0]!.data}`)
  const [invitation] = /inxt1_[\w-]+/.exec(outputOf(invited, 'network invite edge'))!
  const { dns, http, overlay } = place.ports
  const ports = Object.entries({ dns, http, overlay, admin: 0 }).map(([part, port]) => `${part}.port=${port}`)
  const address = place.address(2)
  const edge = stack.use(
    await startPrivateEdge(`edge join ${invitation}`, {
      address,
      data: join(team.folder, 'edge2'),
      home: join(team.folder, 'server'),
      set: [...ports, ...allowed, `domains.roots=${team.rootAddress}`],
    }),
  )
  const warnings = await until(
    'the warning',
    60_000,
    async () => edge.output().match(/the origin \S+ of \w+ fails from this server.*/g) ?? undefined,
  )
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /of closed fails from this server: .*port is closed/)
  assert.ok(warnings[0]!.includes(`admit ${address}`))
  const asked = await fetch(`http://${address}:${http}/inxt/failing-origins`)
  assert.equal(asked.status, 403)
})
