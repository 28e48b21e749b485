// Starts an edge and the commands of today on the private network that a recorded release has filled. Their clock is
// set back to the day of the recording, because previews and values expire.

import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { withSettings } from '../../config/edit-settings.ts'
import { withoutLinkToken } from '../../edge/sites/version-hosts.ts'
import { resumePrivateEdge } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, projectRoot } from '../harness/processes.ts'
import { lostIn } from '../releases/compare-json.ts'
import { folderOfRelease, type RecordedFile, readRecorded } from '../releases/recordings.ts'
import { unlisted } from '../releases/removed-names.ts'
import * as sample from '../releases/sample-network.ts'
import { startCommandProcess } from './command-process.ts'

/** Sentences for people may be reworded, and the stop that ended a recording is among the past problems. */
const changeable = /\.what$|^network history\.problems$/
/** Before release 0.10.0, the address of an earlier version had no token. A recorded token must stay the same. */
const withoutNewTokens = (output: unknown, recorded: unknown): unknown =>
  JSON.parse(JSON.stringify(output), (key, value) =>
    key === 'url' && value && !JSON.stringify(recorded).includes(value) ? withoutLinkToken(value) : value,
  )
const clockFile = pathToFileURL(join(projectRoot, 'test', 'releases', 'shifted-clock.mjs'))

/** Whether a recorded command reads the key-value store, whose snapshot only Redis or Valkey can load. */
export const needsEngine = (line: string): boolean => line.startsWith('kv ')

export type ReleasedNetwork = Awaited<ReturnType<typeof openReleasedNetwork>>

interface Options {
  /** The setting `redis.engine`. */
  readonly engine: 'auto' | 'off'
  /** The PATH of the edge. */
  readonly path?: string
  readonly archive?: RecordedFile
  readonly beforeStart?: (folder: string, run: sample.RunCommand) => Promise<void>
}

export async function openReleasedNetwork(
  version: string,
  { engine, path = process.env['PATH'], archive = 'data.tar.gz', beforeStart }: Options,
  stack: AsyncDisposableStack,
) {
  const folder = await temporaryFolder('released', stack)
  unpack(join(folderOfRelease(version), archive), folder)
  const config = join(folder, 'edge', 'edge.json')
  // Every recorded release has accepted this former name.
  const added = { 'redis.engine': engine, 'dns.slip': 3 }
  writeFileSync(config, withSettings(readFileSync(config, 'utf8'), added))
  const recorded = (file: RecordedFile) =>
    JSON.parse(readRecorded(version, file).replaceAll(sample.folderMark, folder))
  const { recordedAt, token } = recorded('release.json')
  const shiftMs = recordedAt + 60_000 - Date.now()
  const inside = ['env', `INXT_TEST_SHIFT_MS=${shiftMs}`, `NODE_OPTIONS=--import=${clockFile}`]
  const commands = stack.adopt(startCommandProcess(inside), one => one.stop())
  const run: sample.RunCommand = async (person, line) => {
    const home = join(folder, person)
    const env = {
      XDG_CONFIG_HOME: home,
      XDG_CACHE_HOME: home,
      ...(person === 'builder' && { INXT_KEY: token }),
    }
    return JSON.parse(outputOf(await commands.run([...sample.argsOf(line), '--json'], env), line))
  }
  const launch = {
    inside: [...inside, `PATH=${path}`],
    home: join(folder, 'server'),
    stopSignal: 'SIGTERM',
  } as const
  const start = async () => stack.use(await resumePrivateEdge(join(folder, 'edge'), launch))
  await beforeStart?.(folder, run)
  let edge = await start()

  /** Runs some of the recorded commands again, and returns what their output has lost. */
  async function lostOutputs(isWanted: (line: string) => boolean): Promise<string[]> {
    const lost: string[] = []
    // In reverse, because a query of a database adds to the history of the network.
    for (const [line, output] of Object.entries(recorded('outputs.json')).reverse()) {
      const mustEqual = (path: string) => !sample.stateCommands.includes(line) && !changeable.test(path)
      if (!isWanted(line)) continue
      lost.push(...lostIn(output, withoutNewTokens(await run('ada', line), output), mustEqual, line))
    }
    return unlisted(lost.map(line => `output ${line}`))
  }
  return {
    folder,
    get edge() {
      return edge
    },
    resume: async () => (edge = await start()),
    run,
    recorded,
    lostOutputs,
  }
}

function unpack(archive: string, folder: string): void {
  execFileSync('tar', ['-xzf', archive, '--no-same-owner', '-C', folder])
  for (const path of globSync('**/*.json', { cwd: folder })) {
    const file = join(folder, path)
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(sample.folderMark, folder))
  }
}
