// Makes a private network a team. Release 0.3.0 created networks without one.
//
// The chain is signed, so this is no step of the list: the sequencer appends the change. Every edge becomes an
// administrator, and every other member a publisher of the sites that it owns.

import { isFault } from '../base/fault.ts'
import { startInterval } from '../base/io/interval.ts'
import { teamCall } from '../registry-contract/built-in/team-changes.ts'
import type { ChainPart } from '../services/chain/chain-part.ts'
import type { EdgeContext } from '../services/edge-context.ts'

const checkMs = 1000
const retryMs = 5000

/** Any edge may become the sequencer, so each one watches until the chain has the change. */
export function convertPrivateNetwork(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  { builtIn, team }: Pick<ChainPart, 'builtIn' | 'team'>,
): void {
  const isConverted = (): boolean =>
    team().people.history.some(one => one.kind === 'changed' && one.change.kind === 'founded')
  if (builtIn === undefined || isConverted()) return
  let hasFailed = false
  const convert = async (): Promise<void> => {
    if (!builtIn.isSequencer || isConverted()) return
    await builtIn.send(teamCall({ kind: 'founded', administrators: [] }))
    log.info({}, 'the private network was converted')
  }
  const onError = (err: unknown): void => {
    if (!isFault(err)) log.error({ err }, 'converting the private network failed because of a bug')
    else if (!hasFailed) log.warn({ what: err.message }, 'converting the private network is delayed')
    hasFailed = true
  }
  stack.defer(startInterval(() => (hasFailed ? retryMs : checkMs), convert, onError))
}
