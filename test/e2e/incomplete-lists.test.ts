// Lists that need every edge of a private network, while one of them is down.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { lockOwner } from '../../base/io/folder-lock.ts'
import { openChainFor } from '../../cli/open-chain.ts'
import * as inxt from '../../client/inxt.ts'
import { findEdges } from '../../client/io/find-network.ts'
import { startCommandProcess } from './command-process.ts'
import { startTeamNetwork } from './team-network.ts'

const lists = [
  'stats shop',
  'domain queries',
  'rule list shop',
  'rule bans shop',
  'network history',
  'logs shop',
  'logs shop --requests --since 1h',
]

test('a list shows what is known and fails while an edge is down, until that edge is removed', async () => {
  await using stack = new AsyncDisposableStack()
  const { edges, folder } = await startTeamNetwork(2, stack)
  const [{ data }, down] = [edges[0]!, edges[1]!]
  const commands = stack.adopt(startCommandProcess(), one => one.stop())
  const home = join(folder, 'client')
  const run = (line: string, server = data) =>
    commands.run([...line.split(' '), '--data', server], {
      HOME: home,
      XDG_CONFIG_HOME: home,
      XDG_CACHE_HOME: home,
    })
  const succeed = async (line: string, server = data): Promise<string> => {
    const { code, stdout, stderr } = await run(line, server)
    assert.equal(code, 0, `${line}: ${stderr}`)
    return stdout
  }
  await mkdir(join(folder, 'site'))
  await writeFile(join(folder, 'site', 'index.html'), 'shop')
  await succeed(`publish ${join(folder, 'site')} shop --yes`)
  for (const line of lists) await succeed(line)
  await writeFile(join(folder, 'zone'), '@ 14400 MX 0 @\n@ 60 A 192.0.2.1\nmail 60 A 192.0.2.1\n')
  await succeed(`domain add example.com ${join(folder, 'zone')} --unsigned --yes`)
  await succeed(`key dns add example.com certbot --out ${join(folder, 'certbot.key')}`, down.data)
  const listsKey = async () => assert.match(await succeed('key list'), /dns:example\.com\/certbot/)
  await listsKey()

  // The excerpt that a change reads lacks the first of these changes, so the guard has to read the whole log.
  await succeed('domain dns set example.com @ MX 0 @ --ttl 1')
  await succeed('domain dns set example.com @ MX 0 mail')
  const { stderr } = await run('domain dns set example.com @ SITE shop')
  const safeAt = Date.parse(/Repeat this change from (.* UTC)/.exec(stderr)?.[1] ?? stderr)
  assert.equal(Math.round((safeAt - Date.now()) / 3_600_000), 4, stderr)

  process.kill((await lockOwner(down.data))!, 'SIGKILL')
  for (const line of lists) {
    const { code, stdout, stderr } = await run(`${line} --json`)
    assert.deepEqual([code, JSON.parse(stdout).error], [2, undefined], line)
    assert.match(stderr, /The result may be incomplete/, line)
  }
  assert.equal((await run('logs shop --requests --export csv')).code, 2)
  const shown = await run('network history')
  assert.deepEqual([shown.code, /published shop/.test(shown.stdout)], [2, true])

  const { walletFile } = stack.use(await openChainFor({ data }))
  const request = {
    network: { ...(await findEdges({ data })), walletFile },
    site: 'shop',
    sites: ['shop'],
    days: 1,
  }
  for (const list of [inxt.readStatistics, inxt.listRules, inxt.listBans, inxt.listChanges, inxt.readLogs]) {
    await assert.rejects(list(request), { code: 'net/unreachable', message: /may be incomplete/ })
    const notices: string[] = []
    await list({ ...request, onIncomplete: text => void notices.push(text) })
    assert.equal(notices.length, 1)
  }

  await succeed(`network remove ${down.address} --keep-keys --yes`)
  for (const line of lists) await succeed(line)
  await listsKey()
})
