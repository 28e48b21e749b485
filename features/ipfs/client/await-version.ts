// Waits for the edges to fetch the version of a source that a site is about to follow.

import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { type EdgeState, readStates } from '../../../client/publish/live-version.ts'
import type { Session } from '../../../client/publish/publication-session.ts'

interface Waiting extends Pick<Session, 'copies' | 'deadlineMs'> {
  readonly monitor: Pick<Session['monitor'], 'live' | 'storedBytes'>
}

const pollMs = 300

/** Returns when enough edges have the version, and every other one has named its problem. */
export async function awaitVersion(
  { monitor, copies, deadlineMs }: Waiting,
  name: string,
  source: string,
): Promise<EdgeState[]> {
  let progressAt = performance.now()
  let bytes = monitor.storedBytes()
  for (; ; await delay(pollMs)) {
    const asked = monitor.live()
    const answers = await readStates(asked, name, source)
    const states = answers.filter(state => state.source === source)
    const ready = states.filter(({ isCurrent }) => isCurrent)
    const failed = states.filter(({ isCurrent, problem }) => !isCurrent && problem !== null)
    const isSettled = ready.length + failed.length === states.length
    if (isSettled && ready.length >= copies) return states
    if (monitor.storedBytes() !== bytes) [progressAt, bytes] = [performance.now(), monitor.storedBytes()]
    const isIdle = states.every(({ isBusy }) => !isBusy)
    // An edge can miss a request while it loads the code for ENS.
    const areTooFew = isSettled && ready.length + asked.length - answers.length < copies
    const isHopeless = isIdle && (areTooFew || (ready.length === 0 && failed.length >= copies))
    if (!isHopeless && performance.now() < progressAt + deadlineMs) continue
    const problems = [...new Set(failed.map(({ problem }) => problem))].slice(0, 5)
    const what = `${ready.length} of ${asked.length} edges have the version of ${source}`
    throw new Fault(isHopeless ? 'publish/refused' : 'publish/timeout', [what, ...problems].join('\n'), {
      meaning: `${name} is unchanged.`,
      hint: 'Check the source, and that the gateways of the edges reach its content. Then run the command again.',
    })
  }
}
