import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { callRoute } from '../../edge/testing-routes.ts'
import {
  encodeGrant,
  grantText,
  logsRoot,
  statisticsRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import { createGrantCheck } from '../../services/access/check-grant.ts'
import { accessFor } from '../../services/access/io/testing-access.ts'
import type { FunctionLogResponse } from '../../services/publish/api/publisher.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { SiteLogs } from '../../services/site-logs.ts'
import { createLogRoute } from './log-route.ts'

test('only a grant for the logs of a site shows them, and only lines that are new', async () => {
  const logs = new SiteLogs()
  for (const text of ['one', 'two']) logs.add('mine', { at: 1, level: 'log', text })
  logs.add('other', { at: 1, level: 'log', text: 'secret' })
  const owner = Wallet.createRandom()
  const granted = createGrantCheck(
    {
      access: accessFor(() => [owner]),
      now: () => 0,
    },
    { countSignature() {} },
  )
  const routes = createLogRoute({ functionLog: (site, after) => logs.read(site, after) }, granted)
  const ask = async (name: string, grant: { name: string; root: string }, after = '0'): Promise<unknown> => {
    const terms = { ...grant, untilAt: 1000 }
    const authorization = encodeGrant({ ...terms, signature: await owner.signMessage(grantText(terms)) })
    const answer = await callRoute(routes, publisherApi.logs, {
      params: { name },
      query: `after=${after}`,
      authorization,
    })
    return (answer as FunctionLogResponse).lines.map(({ text }) => text)
  }
  const grant = { name: 'mine', root: logsRoot }
  assert.deepEqual(await ask('mine', grant), ['one', 'two'])
  assert.deepEqual(await ask('mine', grant, '1'), ['two'])
  assert.deepEqual(await ask('mine', grant, '99'), ['one', 'two'], 'ids begin again after a restart')
  await assert.rejects(ask('other', grant), { code: 'access/denied' })
  await assert.rejects(ask('mine', { ...grant, root: statisticsRoot }), { code: 'access/denied' })
})

test('the lines of a site are bounded', () => {
  const logs = new SiteLogs()
  for (let i = 0; i < 1000; i++)
    logs.add('mine', { at: i, level: 'log', text: 'x'.repeat(i < 500 ? 1 : 8000) })
  const lines = logs.read('mine', 0)
  assert(lines.length > 0 && lines.length <= 4)
  assert.equal(lines.at(-1)!.at, 999)
})
