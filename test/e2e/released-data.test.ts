// An edge and the commands of today open the private network that each recorded release has filled, and show what that
// release showed. Their clock is set back to the day of the recording, because previews and values expire.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { earlierVersionsIn } from '../../services/io/earlier-releases/folder-note.ts'
import { resumePrivateEdge } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, projectRoot } from '../harness/processes.ts'
import { lostIn } from '../releases/compare-json.ts'
import { folderOfRelease, type RecordedFile, readRecorded, releasesWith } from '../releases/recordings.ts'
import * as sample from '../releases/sample-network.ts'
import { startCommandProcess } from './command-process.ts'

/** Sentences for people, which may be reworded. */
const wording = /\.what$/
/** A counter appears with its first event, and only some builds know their commit. */
const transient = /\/inxt\/status\.(counts\.|commit:)/
const clockFile = pathToFileURL(join(projectRoot, 'test', 'releases', 'shifted-clock.mjs'))

function unpack(version: string, folder: string): void {
  execFileSync('tar', [
    '-xzf',
    join(folderOfRelease(version), 'data.tar.gz'),
    '--no-same-owner',
    '-C',
    folder,
  ])
  for (const path of globSync('**/*.json', { cwd: folder })) {
    const file = join(folder, path)
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(sample.folderMark, folder))
  }
}

for (const version of releasesWith('data.tar.gz'))
  describe(`the network of release ${version}`, () => {
    const stack = new AsyncDisposableStack()
    let folder = ''
    let run: sample.RunCommand
    const recorded = (file: RecordedFile) =>
      JSON.parse(readRecorded(version, file).replaceAll(sample.folderMark, folder))
    const { recordedAt, previewUrl, token, visits } = recorded('release.json')

    before(async () => {
      folder = await temporaryFolder('released', stack)
      unpack(version, folder)
      const shiftMs = recordedAt + 60_000 - Date.now()
      const inside = ['env', `INXT_TEST_SHIFT_MS=${shiftMs}`, `NODE_OPTIONS=--import=${clockFile}`]
      const commands = stack.adopt(startCommandProcess(inside), one => one.stop())
      run = async (person, line) => {
        const home = join(folder, person)
        const env = {
          XDG_CONFIG_HOME: home,
          XDG_CACHE_HOME: home,
          ...(person === 'builder' && { INXT_KEY: token }),
        }
        return JSON.parse(outputOf(await commands.run([...sample.argsOf(line), '--json'], env), line))
      }
      const home = join(folder, 'server')
      stack.use(await resumePrivateEdge(join(folder, 'edge'), { inside, home, stopSignal: 'SIGTERM' }))
    })
    after(() => stack.disposeAsync())

    test('visitors get the site with its secret, values, rows, objects, rules and preview', async () => {
      assert.deepEqual(await sample.visitNetwork(previewUrl), visits)
    })

    test('commands print the same data and fields', async () => {
      const lost: string[] = []
      // In reverse, because a query of a database adds to the history of the network.
      for (const [line, output] of Object.entries(recorded('outputs.json')).reverse()) {
        const mustEqual = (path: string) => !sample.stateCommands.includes(line) && !wording.test(path)
        lost.push(...lostIn(output, await run('ada', line), mustEqual, line))
      }
      assert.deepEqual(lost, [])
    })

    test('responses have the same fields', async () => {
      const lost = lostIn(recorded('responses.json'), await sample.callPublicRoutes(folder), () => false)
      assert.deepEqual(
        lost.filter(line => !transient.test(line)),
        [],
      )
    })

    test('only a version of release 0.4.0 keeps the defaults of that release', () => {
      const { content: cid } = recorded('outputs.json')['name show shop']
      assert.match(cid, /^baf/)
      const isEarlier = earlierVersionsIn(join(folder, 'edge'))
      assert.equal(isEarlier('shop', cid), version === '0.4.0')
      assert.equal(isEarlier('new-site', cid), false)
    })

    test("the API token lists the site's keys, and none of the edge's own", async () => {
      const { keys } = (await run('builder', 'kv list shop')) as { keys: { key: string }[] }
      assert.deepEqual(
        keys.map(({ key }) => key),
        ['SESSIONS:first', 'note'],
      )
    })

    test('the members keep their roles, and the first version can be made live again', async () => {
      await assert.rejects(run('ben', 'rollback shop --yes'), /viewer/)
      await run('ada', 'rollback shop --yes')
      assert.equal(
        (await sample.visitNetwork(previewUrl))[`http://shop.${sample.suffix}/`],
        'the first version',
      )
    })
  })
