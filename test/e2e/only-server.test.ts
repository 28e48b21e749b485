// A team without a partner restores its only server at another address, and the old one comes back.

import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { replacedExitCode } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { askEpoch } from '../../client/io/ask-epoch.ts'
import { edgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { followEdges } from '../../registry-contract/built-in/io/follow-edges.ts'
import { partnerApi } from '../../services/partners/api.ts'
import { readEpochState, writeEpochState } from '../../services/partners/epochs/epoch-file.ts'
import { resumePrivateEdge, runInxt, startInxt, startPrivateEdge } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, until } from '../harness/processes.ts'
import { isNetworkPrivate } from '../private-network.ts'

const [root, oldAddress, newAddress] = ['127.0.77.53', '127.0.77.1', '127.0.77.2']
const skip = !isNetworkPrivate() && 'needs a network namespace'

test('the restore says what is lost, and the old server stops when it returns', { skip }, async () => {
  await using stack = new AsyncDisposableStack()
  const cwd = await temporaryFolder('only-server', stack)
  const launch = { cwd, home: join(cwd, 'home') }
  const inxt = (line: string) => runInxt(line.split(' '), launch)
  const [oldData, newData] = [join(cwd, 'old'), join(cwd, 'new')]
  const original = stack.use(
    await startPrivateEdge('network create --domain cdn.example.org --authority none', {
      ...launch,
      address: oldAddress,
      data: oldData,
      set: [`domains.roots=${root}`, 'admin.port=0'],
    }),
  )
  const [host] = await original.printed(/e-\w+\.ns\.cdn\.example\.org\./)
  outputOf(await inxt(`edge backup backup.tar.gz --data ${oldData}`))
  await mkdir(join(cwd, 'site'))
  await writeFile(join(cwd, 'site', 'index.html'), 'after the backup')
  for (const site of ['late', 'later']) outputOf(await inxt(`publish site ${site} --yes --data ${oldData}`))
  await original.stop()

  const place = `--data ${newData} --address ${newAddress} --listen ${newAddress}`
  const { stderr } = await inxt(`edge restore backup.tar.gz ${place} --original-is-gone`)
  assert.match(stderr, /all changes after .* are lost\. Members, keys and pages that you removed since come/)
  assert.match(stderr, /keep the old server switched off/)
  const records = ['. SOA ns. h. 1 60 60 60 60', '. NS ns.', `ns. A ${root}`, `cdn.example.org. NS ${host}`]
  await writeFile(join(cwd, 'root.zone'), ['$TTL 60', ...records, `${host} A ${newAddress}`, ''].join('\n'))
  await stack.use(startInxt(['serve', 'dns', '.=root.zone', '--dns', `${root}:53`], launch)).printed(/ready/)
  const successor = stack.use(await resumePrivateEdge(newData, launch))
  await until('the new server has its epoch', 30_000, async () => {
    const body = { peerKeys: [(await readEpochState(newData)).own!.peerKey] }
    const edge = { address: newAddress, httpPort: 80 }
    return (await callEdge(edge, partnerApi.epochs, { body, timeoutMs: 2000 })).epochs[0]
  })

  const words = ['edge', '--data', oldData, '--config', join(oldData, 'edge.json')]
  const withoutParent = [...words, '--set', 'domains.roots=127.0.77.54']
  async function assertStops(command: string[]): Promise<void> {
    const returned = stack.use(startInxt(command, launch))
    assert.equal(
      await until('the old server stops', 60_000, async () => returned.child.exitCode ?? undefined),
      replacedExitCode,
    )
    assert.match(returned.output(), /replaced by a restore at 127\.0\.77\.2/)
    assert.equal(successor.child.exitCode, null)
  }
  await assertStops(withoutParent)
  const { code, stdout } = await inxt(`edge backup - --data ${oldData}`)
  assert.deepEqual([code, stdout], [replacedExitCode, ''])

  // If the new server cannot reach the old one, the parent zone names it.
  await writeEpochState(newData, { ...(await readEpochState(newData)), predecessors: [] })
  await rm(join(oldData, 'epoch.json'))
  await assertStops(words)

  // Without either, the old server cannot know. A command that finds both prefers the new one.
  await rm(join(oldData, 'epoch.json'))
  const unaware = stack.use(startInxt(withoutParent, launch))
  await unaware.printed(/edge serves/)
  const { peerKey } = (await readEpochState(newData)).own!
  const known = [oldAddress, newAddress].map(address => ({ address, httpPort: 80, peerKey }))
  assert.equal(await followEdges({ suffix: 'cdn.example.org', known, askEpoch }), edgeUrls(known.slice(1)))

  // The timer of the old server still runs, and must not delete the archives of the new one.
  await mkdir(join(cwd, 'archives'))
  for (const data of [newData, oldData]) outputOf(await inxt(`edge backup archives --keep 1 --data ${data}`))
  const archives = await readdir(join(cwd, 'archives'))
  assert.equal(archives.length, 2)
  assert.equal(
    await until('the archive stops the old server', 60_000, async () => unaware.child.exitCode ?? undefined),
    replacedExitCode,
  )
  outputOf(await inxt(`edge extract archives/${archives.find(name => /copy/.test(name))} site late rescued`))
  assert.equal(await readFile(join(cwd, 'rescued', 'index.html'), 'utf8'), 'after the backup')
})
