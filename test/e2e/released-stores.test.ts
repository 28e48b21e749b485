// An edge with Redis serves the key-value store of each recorded release. released-data.test.ts checks the other data.

import assert from 'node:assert/strict'
import { mkdir, readdir, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { linkRedisServer } from '../conformance/redis-program.ts'
import { runInxt } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { releasesWith } from '../releases/recordings.ts'
import * as sample from '../releases/sample-network.ts'
import { toolsMissing } from '../tools.ts'
import { needsEngine, openReleasedNetwork, type ReleasedNetwork } from './released-network.ts'

const skip = toolsMissing('redis-check-rdb', 'bwrap')

for (const version of releasesWith('data.tar.gz'))
  describe(`the store of release ${version}`, { skip }, () => {
    const stack = new AsyncDisposableStack()
    let network: ReleasedNetwork

    before(async () => {
      network = await openReleasedNetwork(version, { engine: 'auto' }, stack)
    })
    after(() => stack.disposeAsync())

    test('visitors get the site with its secret, values, rows and objects', async () => {
      const { previewUrl, visits } = network.recorded('release.json')
      assert.deepEqual(await sample.visitNetwork(previewUrl), visits)
    })

    test('commands print the same data and fields', async () => {
      assert.deepEqual(await network.lostOutputs(needsEngine), [])
    })

    test("the API token lists the site's keys, and none of the edge's own", async () => {
      const { keys } = (await network.run('builder', 'kv list shop')) as { keys: { key: string }[] }
      assert.deepEqual(
        keys.map(({ key }) => key),
        ['SESSIONS:first', 'note'],
      )
    })
  })

test('a server without Redis names the package, and serves the store once that is installed', {
  skip,
}, async () => {
  await using stack = new AsyncDisposableStack()
  const path = join(await temporaryFolder('path', stack), 'bin')
  await mkdir(path)
  for (const name of await readdir('/usr/bin'))
    if (!/^(redis|valkey)-/.test(name)) await symlink(join('/usr/bin', name), join(path, name))
  const version = releasesWith('data.tar.gz').at(-1)!
  const { folder, edge, run, lostOutputs } = await openReleasedNetwork(
    version,
    { engine: 'auto', path },
    stack,
  )
  const advice =
    /store of shop needs Valkey or Redis 7, and 127\.0\.44\.4 has no working engine.*redis-tools/s
  await assert.rejects(run('ada', 'kv list shop'), advice)
  await edge.printed(/"problem":"engine".*redis-tools/)
  const files = ['--data', join(folder, 'edge'), '--config', join(folder, 'edge', 'edge.json')]
  const doctor = await runInxt(['doctor', ...files, '--roots', '127.0.44.53'], {
    home: join(folder, 'server'),
  })
  assert.match(doctor.stdout, advice)

  await linkRedisServer(path)
  await edge.printed(/all stores have their engine again/)
  assert.deepEqual(await lostOutputs(needsEngine), [])
})
