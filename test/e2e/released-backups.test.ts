// A backup with the unconverted files of each recorded release gives a whole server, single items, and repairs.

import assert from 'node:assert/strict'
import { globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { releasesWith } from '../releases/recordings.ts'
import * as sample from '../releases/sample-network.ts'
import { needsEngine, openReleasedNetwork, type ReleasedNetwork } from './released-network.ts'

for (const version of releasesWith('data.tar.gz'))
  describe(`a backup of release ${version}`, () => {
    const stack = new AsyncDisposableStack()
    let network: ReleasedNetwork
    let data: string
    let backup: string

    async function beforeStart(folder: string, run: sample.RunCommand): Promise<void> {
      data = join(folder, 'edge')
      backup = join(folder, 'backup.tar.gz')
      await run('server', `edge backup ${backup} --data ${data}`)
      rmSync(data, { recursive: true })
      const place = `--data ${data} --address ${sample.edge.address}`
      await run('server', `edge restore ${backup} ${place} --original-is-gone --no-start`)
    }

    async function assertWhole(): Promise<void> {
      const { visits, previewUrl } = network.recorded('release.json')
      delete visits[`http://shop.${sample.suffix}${sample.functionPath}`]
      assert.deepEqual(await sample.visitNetwork(previewUrl, sample.staticPaths), visits)
      // A restore adds to the history.
      const changing = [...sample.stateCommands, 'network history']
      const isContent = (line: string) => !needsEngine(line) && !changing.includes(line)
      assert.deepEqual(await network.lostOutputs(isContent), [])
    }

    before(async () => {
      network = await openReleasedNetwork(version, { engine: 'off', beforeStart }, stack)
    })
    after(() => stack.disposeAsync())

    test('is restored whole', assertWhole)

    test('gives its database without an edge', async () => {
      const file = join(network.folder, 'shop.sql')
      await network.run('server', `edge extract ${backup} database shop/shop ${file}`)
      assert.match(readFileSync(file, 'utf8'), /INSERT INTO "?goods/)
    })

    test('repairs the converted folder', async () => {
      await network.edge.stop()
      const files = ['{stores,values}.sqlite', 'domains/*.json', 'statements/versions.json']
      for (const file of globSync(files, { cwd: data })) rmSync(join(data, file))
      await network.run('server', `edge repair --from ${backup} --yes --data ${data}`)
      await network.resume()
      await assertWhole()
    })
  })
