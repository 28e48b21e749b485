// What real edges remember of a crash and of a planned stop, also when the edges that saw them are gone.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { isAlive } from '../../base/io/file.ts'
import type { History } from '../../client/team/history.ts'
import { outputOf, until } from '../harness/processes.ts'
import { startTeamNetwork } from './team-network.ts'

test('the history and the status show a crash and a planned stop, also after removals and a restart', async t => {
  await using stack = new AsyncDisposableStack()
  const network = await startTeamNetwork(3, stack, [[], ['edge.shutdownDelayMs=1000']])
  const { edges, folder } = network
  const [first, stopped, killed] = [edges[0]!, edges[1]!, edges[2]!]
  const run = (line: string) => network.run('server', `${line} --data ${first.data}`)
  // The command fails while an edge is down, but prints what the others know.
  const outages = async () => {
    const { problems }: History = JSON.parse((await run('network history --json')).stdout)
    return problems.filter(({ kind }) => kind === 'edge')
  }
  const untilListed = (what: string, state: string, witness?: string) =>
    until(`the history has "${what}"`, 90_000, async () =>
      (await outages()).find(
        one => one.what === what && one.state === state && (!witness || one.seenBy.includes(witness)),
      ),
    )
  await network.json('ada', `network join ${network.invitation} --as ada`)
  await mkdir(join(folder, 'site'))
  await writeFile(join(folder, 'site', 'index.html'), 'shop')
  await network.json('ada', 'publish site shop --yes')

  process.kill(network.pidOf(killed), 'SIGKILL')
  // Each edge looks every few seconds by its own timer, so the other one may list the crash first.
  await untilListed(`the edge ${killed.address} does not answer`, 'open', first.address)
  await network.restart(killed)
  const crash = await untilListed(`the edge ${killed.address} crashed or lost power`, 'ended')
  assert.ok(crash.seenBy.includes(first.address))

  process.kill(network.pidOf(stopped), 'SIGTERM')
  await untilListed(`the edge ${stopped.address} was stopped`, 'open')
  await until('the edge ends', 90_000, async () => !isAlive(network.pidOf(stopped)) || undefined)
  await network.restart(stopped)
  await untilListed(`the edge ${stopped.address} was stopped`, 'ended')

  const history = outputOf(await network.run('ada', 'network history'), 'history')
  t.diagnostic(history)
  assert.match(
    history,
    /was stopped \(.*crashed or lost power \([^\n]* until [^\n]*left out of DNS.*published shop/s,
  )
  const { stdout } = await network.run('ada', `status --roots ${network.rootAddress}`)
  t.diagnostic(stdout)
  assert.match(stdout, /recent problems.*was stopped.*crashed or lost power/s)
  assert.deepEqual((await network.json<History>('ada', 'network history ada')).problems, [])

  const before = await outages()
  for (const edge of [killed, stopped]) {
    await network.kill(edge)
    outputOf(await run(`network remove ${edge.address} --yes`), 'remove')
  }
  await network.kill(first)
  await network.restart(first)
  await untilListed(`the edge ${first.address} crashed or lost power`, 'ended')
  const after = await outages()
  for (const { what, beganAt, seenBy } of before) {
    const row = after.find(one => one.what === what && one.beganAt === beganAt)
    assert.ok(
      row && seenBy.every(address => row.seenBy.includes(address)),
      `"${what}" is kept: ${JSON.stringify({ before, after })}`,
    )
  }
  assert.doesNotMatch(JSON.stringify(after), /"open"/, 'the outage of a removed edge has an end')
})
