// Makes a private network a team that requires keys. Release 0.3.0 created networks without a team, and releases up to
// 0.9.0 could leave out the keys.
//
// The chain is signed, so this is no step of the list: the sequencer appends the changes. Every edge becomes an
// administrator, and every other member a publisher of the sites that it owns.

import { isFault } from '../base/fault.ts'
import { startInterval } from '../base/io/interval.ts'
import { teamCall } from '../registry-contract/built-in/team-changes.ts'
import type { TeamChange } from '../registry-contract/names/team-change.ts'
import type { ChainPart } from '../services/chain/chain-part.ts'
import type { EdgeContext } from '../services/edge-context.ts'

const checkMs = 1000
const retryMs = 5000

/** Release 0.9.0 demands `keysRequired`, without which its edges answer everybody. */
const wanted: readonly TeamChange[] = [{ kind: 'founded', administrators: [] }, { kind: 'keysRequired' }]

/** Any edge may become the sequencer, so each one watches until the chain has the changes. */
export function convertPrivateNetwork(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  { builtIn, team }: Pick<ChainPart, 'builtIn' | 'team'>,
): void {
  const missing = (): TeamChange[] =>
    wanted.filter(
      ({ kind }) => !team().people.history.some(one => one.kind === 'changed' && one.change.kind === kind),
    )
  if (builtIn === undefined || missing().length === 0) return
  let hasFailed = false
  const convert = async (): Promise<void> => {
    for (const change of builtIn.isSequencer ? missing() : []) {
      await builtIn.send(teamCall(change))
      log.info({ change: change.kind }, 'the private network was converted')
    }
  }
  const onError = (err: unknown): void => {
    if (!isFault(err)) log.error({ err }, 'converting the private network failed because of a bug')
    else if (!hasFailed) log.warn({ what: err.message }, 'converting the private network is delayed')
    hasFailed = true
  }
  stack.defer(startInterval(() => (hasFailed ? retryMs : checkMs), convert, onError))
}
