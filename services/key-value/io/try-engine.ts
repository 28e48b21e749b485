// Finds out whether an engine works, by starting it as a store would. It loads no client library.

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { tryNamespaces } from '../../io/bubblewrap.ts'
import { makeProcessFolder } from '../../io/process-folder.ts'
import { type EngineProgram, findEngine, startEngine } from './engine-process.ts'

const selfTestMs = 60_000
const pollMs = 20
const hint =
  'Install Valkey, or Redis 7 or later (on Debian: `sudo apt-get install redis-tools`), and restart the edge.'

/** `wanted` is the setting `redis.engine`. Returns the path of the engine. Fault tool/missing. */
export async function tryEngine(wanted: string): Promise<string> {
  try {
    const program = await findEngine(wanted)
    if (program === undefined)
      throw new Error(wanted === 'auto' ? 'no engine is installed' : `${wanted} is not an executable`)
    const failure = await failureOf(program)
    if (failure === undefined) return program.path
    // If the sandbox is the cause, this throws a more useful error.
    await tryNamespaces('tool/missing')
    throw new Error(`${program.path} does not start (${failure})`)
  } catch (cause) {
    throw isFault(cause) ? cause : new Fault('tool/missing', (cause as Error).message, { hint, cause })
  }
}

/** An engine opens its socket after it has accepted the configuration, which Redis 6 does not. */
async function failureOf(program: EngineProgram): Promise<string | undefined> {
  const folder = await makeProcessFolder('inxt-store-')
  try {
    const data = join(folder, 'data')
    const settings = { label: 'trial', bytesMax: 1024 * 1024 }
    const { ended, kill } = await startEngine(program, settings, data, [])
    const timer = setTimeout(kill, selfTestMs)
    let failure: string | undefined
    while (failure === undefined && !existsSync(join(data, 'socket')))
      failure = await Promise.race([ended, delay(pollMs).then(() => undefined)])
    clearTimeout(timer)
    kill()
    await ended
    return failure
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
