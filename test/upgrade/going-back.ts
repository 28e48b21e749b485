// Rules protect their pages while a network is upgraded, mixed and taken back to the previous release.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { callEdge } from '../../base/io/edge-client.ts'
import { findNetwork } from '../../client/io/find-network.ts'
import { parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import { projectRoot as present, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { Servers, serverAt, suffix } from './servers.ts'
import { beginStage } from './visitors.ts'

const [first, second, third] = [serverAt(1), serverAt(2), serverAt(3)]
const create = `network create --domain ${suffix} --authority none`
const block = (page: string): string => `rule add corp block --path /${page}.txt --except-query open --yes`
const pages = ['earlier', 'mixed', 'missed', 'upgraded']

export async function goBackAndReturn(earlier: string, stack: AsyncDisposableStack): Promise<void> {
  beginStage('both commands add rules in a mixed network')
  const servers = await Servers.open(stack)
  const ada = (program: string, words: string, input?: string) => servers.inxt(program, 'ada', words, input)
  await servers.startEdge(earlier, first, create)
  const enter = `edge join ${await servers.invite(earlier, first, 'edge')}`
  await Promise.all([second, third].map(address => servers.startEdge(earlier, address, enter)))
  await servers.startEdge(present, second, enter)
  await ada(earlier, `network join ${await servers.invite(earlier, first, 'administrator')} --as ada`)
  mkdirSync(join(servers.folder, 'corp'))
  for (const file of ['index.html', 'form.txt', ...pages.map(page => `${page}.txt`)])
    writeFileSync(join(servers.folder, 'corp', file), file)
  await ada(earlier, 'publish corp corp --yes')
  const earlierRule = await ada(earlier, block('earlier'))
  await ada(earlier, 'rule add corp limit 6000/min --ban 1h --yes')
  await ada(present, block('mixed'))

  beginStage('a stopped edge of the earlier release gets the rule that it missed')
  await servers.startEdge(present, first, create)
  // A restarted sequencer makes its first change only when it has heard all edges.
  await servers.invite(present, first, 'publisher')
  await servers.stopEdge(third)
  await ada(present, 'domain add added.test --yes')
  await servers.refuses(present, 'ada', block('missed'), /only 2 of 3 edges confirmed/)
  await servers.stopAll()
  await Promise.all([servers.startEdge(present, first, create), servers.startEdge(present, second, enter)])
  await servers.startEdge(earlier, third, enter)
  await requireBlocked(third, pages.slice(0, 3))

  beginStage('both commands can repeat a rule in an upgraded network')
  await servers.startEdge(present, third, enter)
  const presentRule = await ada(present, block('upgraded'))
  await ada(present, 'rule add corp password --form --path /form.txt --yes', 'sesame')
  assert.equal((await ada(earlier, block('upgraded'))).id, presentRule.id)
  assert.equal((await ada(present, block('earlier'))).id, earlierRule.id)
  const { rules } = await ada(present, 'rule list corp')
  assert.equal(rules.length, 6)
  const formStatus = await statusOf(first, '/form.txt')
  assert.notEqual(formStatus, 200)

  beginStage('a stopped edge of this release prevents nothing')
  const { domains } = await ada(present, 'domain list')
  await untilZonesCompared(join(servers.folder, first), domains[0].owner)
  await servers.stopEdge(third)
  await ada(present, 'publish corp corp --yes --dry-run')
  await ada(present, 'network invite publisher --domain added.test')
  await ada(present, 'network device link')
  await ada(present, 'domain add other.test --yes')

  await servers.startEdge(present, third, enter)

  for (const address of [third, second, first]) {
    beginStage(`${address} goes back, and gets the later rules from the other edges`)
    await servers.stopEdge(address)
    await servers.inxt(present, address, 'edge restore --before-upgrade')
    await servers.startEdge(earlier, address, address === first ? create : enter)
    await until(`${address} has all rules, and the password`, 60_000, async () => {
      await requireBlocked(address, pages)
      assert.equal(await statusOf(address, '/form.txt'), formStatus)
      return true
    })
  }
  assert.deepEqual((await ada(earlier, 'rule list corp')).rules, rules)
  await ada(earlier, 'publish corp gone-back --yes')
}

async function statusOf(address: string, path: string): Promise<number> {
  return (await fetchSite({ address, httpPort: 80 }, `corp.${suffix}`, path)).status
}

async function requireBlocked(address: string, blocked: readonly string[]): Promise<void> {
  for (const page of blocked) {
    assert.equal(await statusOf(address, `/${page}.txt`), 403, page)
    assert.equal(await statusOf(address, `/${page}.txt?open`), 200, page)
  }
}

/** Until then, the third edge may have later records than the others, and no zone can change without it. */
async function untilZonesCompared(data: string, owner: string): Promise<void> {
  const edge = parseEdgeUrls((await findNetwork({ data })).rpc).find(({ address }) => address === first)!
  const params = { domain: 'added.test' }
  const body = { owner, known: [] }
  await until(`${first} has compared its zones with ${third}`, 60_000, async () => {
    const { unheard } = await callEdge(edge, domainApi.read, { params, body })
    return unheard?.length === 0 || undefined
  })
}
