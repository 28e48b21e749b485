// Waits until the machines of an application run its published version.

import { Fault, isFault } from '../../../base/fault.ts'
import { poll } from '../../../base/io/poll.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { PrivateEdges } from '../../../client/io/private-edges.ts'
import { createSteps } from '../../../client/operations/progress.ts'
import { openChainOf, type SessionOptions } from '../../../client/publish/publication-session.ts'
import { openFunctionLog } from '../../../client/request-log/function-log.ts'
import type { ApplicationResponse } from '../api.ts'
import { refuses } from '../service/placement.ts'
import { machinesText } from './choose-machines.ts'
import { readApplication, urlOf } from './read-application.ts'

export interface RunningApplication {
  readonly name: string
  readonly url: string
  /** IP addresses of the machines. */
  readonly machines: readonly string[]
}

const pollMs = 300
const defaultDeadlineMs = 180_000

interface Start {
  /** Extra time beyond the deadline for the services to start. */
  readonly startMs?: number
  /** No version was published before this one. */
  readonly isFirst?: boolean
}

/** Faults: app/failed, publish/timeout. */
export async function awaitApplication(
  options: SessionOptions,
  name: string,
  { startMs = 0, isFirst = false }: Start = {},
): Promise<RunningApplication> {
  const { network, deadlineMs = defaultDeadlineMs } = options
  const machines = await createSteps(options.onProgress).step('its machines run it', async () => {
    let shortage = ''
    const running = await poll({ withinMs: deadlineMs + startMs, pauseMs: pollMs }, async () => {
      // A small server may answer late while it unpacks images.
      const application = await readApplication(network, name).catch(error => {
        if (!isFault(error, 'net/unreachable')) throw error
        shortage = error.message
        return undefined
      })
      if (application === undefined) return undefined
      const { count, root, machines } = application
      const ready = machines.filter(one => one.state === 'running' && one.root === root)
      if (ready.length >= count) return ready.map(({ edge }) => edge)
      const failed = machines.find(({ failedRoot }) => failedRoot === root)
      if (failed !== undefined) throw await failureOf(name, failed, options, isFirst)
      const refusals = machines.filter(one => refuses(one, root))
      const isLost = machines.length - refusals.length < count
      const reasons = (isLost ? refusals : machines).map(({ edge, state, why }) => `${edge}: ${why || state}`)
      shortage = [`${ready.length} of ${machinesText(count)} run ${name}`, ...reasons].join('\n')
      if (isLost) throw new Fault('app/failed', shortage)
      return undefined
    })
    if (running !== undefined) return running
    const back = isFirst ? '' : ` To return to a previous version: inxt rollback ${name}`
    throw new Fault('publish/timeout', shortage, {
      meaning:
        'The version is published, and the machines are still starting it. An update is rolled back if ' +
        'its port stays closed for five minutes (with volumes, an hour) after its start_period. ' +
        'A rollback does not undo changes to data.',
      hint: `Follow it with \`inxt app logs ${name}\`.${back}`,
    })
  })
  return { name, url: urlOf(network, name), machines }
}

/** Only the owner may read what the programs printed, so the machine does not put it into its public state. */
async function failureOf(
  name: string,
  { edge, why, state, root }: ApplicationResponse['machines'][number],
  options: SessionOptions,
  isFirst: boolean,
): Promise<Fault> {
  const lines = await readLog(name, options).then(
    all => all.flatMap(line => (line.edge === edge ? `  ${printableLines(line.text)}` : [])).slice(-20),
    (error: Error) => [`Its last lines cannot be read: ${error.message}`],
  )
  const hint =
    state === 'refused' || (isFirst && root !== '')
      ? 'Fix the cause, and deploy again.'
      : root === ''
        ? 'There is no version to return to, so the other services keep running. Fix the cause, and deploy again.'
        : `The machines return to the previous version. To publish it again: inxt rollback ${name}`
  return new Fault('app/failed', [`${name} did not start on ${edge}: ${why}`, ...lines].join('\n'), {
    hint,
    ...(!isFirst && {
      meaning: 'The update failed. Any changes that it made to data, such as a migration, remain.',
    }),
  })
}

async function readLog(name: string, options: SessionOptions) {
  const { edges } = options.network
  await using chain = await openChainOf(options, edges)
  const wallet = await chain.openWallet()
  const channel = await PrivateEdges.open(chain)
  const way = channel.wayTo(edges)
  return await openFunctionLog({ ...way, wallet, name, now: Date.now, onMissing() {} })()
}
