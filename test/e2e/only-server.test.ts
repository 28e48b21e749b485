// A team without a partner restores its only server at another address, and the old one comes back.

import assert from 'node:assert/strict'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { replacedExitCode } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { partnerApi } from '../../services/partners/api.ts'
import { readEpochState } from '../../services/partners/epochs/epoch-file.ts'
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
  await original.stop()

  const place = `--data ${newData} --address ${newAddress} --listen ${newAddress}`
  const { stderr } = await inxt(`edge restore backup.tar.gz ${place} --original-is-gone`)
  assert.match(stderr, /all changes after .* are lost\. Members, keys and pages that you removed since come/)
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
  const returned = stack.use(startInxt(words, launch))
  assert.equal(
    await until('the old server stops', 60_000, async () => returned.child.exitCode ?? undefined),
    replacedExitCode,
  )
  assert.match(returned.output(), /replaced by a restore at 127\.0\.77\.2/)
  assert.equal(successor.child.exitCode, null)

  // The timer of the old server still runs, and must not delete the archives of the new one.
  await mkdir(join(cwd, 'archives'))
  for (const data of [newData, oldData]) outputOf(await inxt(`edge backup archives --keep 1 --data ${data}`))
  assert.equal((await readdir(join(cwd, 'archives'))).length, 2)
})
