// The chain part of an edge: the registry that follows the contracts.

import { join } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { knownChain, undoBlocksOn } from '../../registry-contract/deployment/known-chains.ts'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import { openChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { type Follower, followChain } from '../../registry-contract/io/follow-chain.ts'
import { createRpcs } from '../../registry-contract/io/json-rpc.ts'
import type { Changes } from '../../registry-contract/names/registry.ts'
import { Team } from '../../registry-contract/names/team.ts'
import { createEndpointQuorum } from '../../registry-contract/sync/endpoint-quorum.ts'
import type { SyncProgress } from '../../registry-contract/sync/sync-registry.ts'
import { agreedRpc, recordsByBlock } from '../../services/access/agreed-calls.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import { createFaultLog } from '../../services/chain/fault-log.ts'
import { Renewals } from '../../services/chain/follow-renewals.ts'
import { ChainTurns } from '../../services/chain/take-turns.ts'
import type { EdgeContext, StorageContext } from '../../services/edge-context.ts'
import { OpenTeamFollower } from '../../services/team/follow-open-teams.ts'
import { TeamFollower } from '../../services/team/follow-team.ts'

/** Throws Fault config/unreadable or state/broken without the contracts' addresses; a silent chain is no Fault here. */
export async function openChain(
  context: StorageContext,
  onChanges: (changes: Changes) => void,
): Promise<ChainPart> {
  const { settings, folder, log, meter, stack } = context
  const addresses = await readAddresses(settings['chain.addresses'])
  if (addresses === undefined) {
    const what = `chain.addresses: ${settings['chain.addresses']}: there is no such file`
    throw new Fault('config/unreadable', what, {
      hint: 'Specify the file that the deployment of the contracts wrote.',
    })
  }
  if (addresses.suffix !== settings['edge.suffix']) {
    const what = `edge.suffix is ${settings['edge.suffix']}, and the contracts are for ${addresses.suffix}`
    throw new Fault('config/invalid', what, { hint: `Set edge.suffix to ${addresses.suffix}.` })
  }
  let wake = (): void => {}
  const builtIn =
    addresses.builtIn &&
    (await (
      await import('../../services/chain/io/built-in-chain.ts')
    ).BuiltIn.open(context, addresses, addresses.builtIn, {
      wake: () => wake(),
      height: (): number => follower.status().height,
    }))
  const endpoints = builtIn
    ? [builtIn]
    : createRpcs(settings['chain.rpc'], { onRequest: method => meter.count(`chain.requests.${method}`) })
  const close = async (): Promise<void> => {
    await Promise.all(endpoints.map(endpoint => endpoint.close()))
  }
  const changeBlocks = openChangeBlocks(join(folder, 'changes.bin'))
  const records = recordsByBlock(endpoints, addresses, () => follower.registry.head()?.hash)
  const takesTurns = knownChain(addresses.chainId).name !== undefined && settings['chain.turnMs'] > 0
  const turns = takesTurns ? new ChainTurns({ settings, log }, records) : undefined
  const teams = builtIn && new TeamFollower(builtIn)
  await teams?.read()
  const reportTeams = (): void => onChanges({ labels: [], edges: false, claims: false, teams: true, gaps: 0 })
  const contract = addresses.contracts.TeamRegistry?.address
  const openTeams =
    contract === undefined
      ? undefined
      : await OpenTeamFollower.open({
          rpc: agreedRpc(endpoints, 'the teams'),
          contract,
          file: join(folder, 'teams.json'),
          log,
          onChange: reportTeams,
        })
  const noTeam = new Team()
  let claims: unknown
  // A claim can change in a block without logs, which the registry does not report.
  const reportClaims = (): void => {
    const before = claims
    claims = follower.registry.claims()
    if (claims !== before) onChanges({ labels: [], edges: false, claims: true, gaps: 0 })
  }
  const faultLog = createFaultLog(log, realClock.now)
  const follower: Follower = await followChain({
    rpc: teams?.endpoint(reportClaims) ?? endpoints,
    claimsAt: teams && (height => teams.at(height).claims()),
    addresses,
    checkpointFile: join(folder, 'registry.bin'),
    edges: settings['chain.snapshots'].split(',').filter(url => url !== ''),
    pollMs: settings['chain.pollMs'],
    depthMax: undoBlocksOn(addresses.chainId, settings['chain.undoBlocks']),
    schedule: turns,
    meter,
    onChanges(changes) {
      if (changes.block !== undefined) turns?.changed(changes.block)
      onChanges(changes)
    },
    onBlock(changes) {
      const { block, labels } = changes
      openTeams?.note(changes)
      if (block === undefined) return
      changeBlocks.add(block, labels)
      if (changes.teams) turns?.changed(block)
      if (labels.length > 0 || changes.edges || changes.claims || changes.teams) turns?.confirm(block)
    },
    async afterRound(head) {
      // The registry sees no log of a private team, and workers must drop what the old rights allowed.
      if (teams?.hasChangedAt(head.number)) reportTeams()
      await openTeams?.catchUp(head)
      faultLog.onRead()
    },
    onProgress: createProgressLog(log, addresses),
    onFault: faultLog.onFault,
    onRecovered: () => log.info('names are saved to disk again'),
    onWarning: (endpoint, what) => log.warn({ endpoint, what }, 'an Ethereum endpoint has a problem'),
  }).catch(async error => {
    await close()
    throw error
  })
  wake = () => follower.wake()
  stack.defer(async () => {
    // A request may wait for the rate limit of an endpoint: closing it ends the wait.
    const stopped = follower.stop()
    await close()
    await stopped
    await openTeams?.close()
  })
  const team = (): Team => teams?.at(follower.registry.head()?.number ?? -1) ?? openTeams?.teams ?? noTeam
  const teamHeight = (): number => openTeams?.height ?? follower.status().height
  const standing = { isCurrent: builtIn !== undefined, isBehind: false, isIncomplete: false }
  const chain = createEndpointQuorum({ endpoints: endpoints.map(createChain), now: realClock.now })
  const renewals = builtIn ? undefined : await Renewals.open(context, { chain, follower, addresses })
  return {
    follower,
    standing,
    endpoints,
    addresses,
    changeBlocks,
    builtIn,
    renewals,
    team,
    teamHeight,
    records,
    turns,
  }
}

const progressLogMs = 5_000

/** Logs how much of a long history has been read, every few seconds. */
function createProgressLog(
  log: EdgeContext['log'],
  { deployedAtBlock }: Addresses,
): (progress: SyncProgress) => void {
  const startedAt = realClock.now()
  let loggedAt = startedAt
  let first: number | undefined
  return ({ block, latest }) => {
    first ??= block
    const now = realClock.now()
    if (now - loggedAt < progressLogMs) return
    loggedAt = now
    const percent = Math.floor((100 * (block - deployedAtBlock)) / Math.max(1, latest - deployedAtBlock))
    const leftS = Math.round(((now - startedAt) / 1000 / Math.max(1, block - first)) * (latest - block))
    log.info({ block, latest, percent, leftS }, 'reading the history of the contracts')
  }
}

/** A first start needs names. It waits as long as the history is being read, and this long without progress. */
const firstStartMs = 60_000
/** A later start serves the names on its disk if the chain does not answer by then. */
const laterStartMs = 500

/**
 * Resolves when the registry has caught up with the chain. An edge with names on its disk serves these while endpoints
 * are silent or slow, and catches up meanwhile.
 */
export async function awaitNames({ log }: EdgeContext, { follower, builtIn }: ChainPart): Promise<void> {
  const known = follower.registry.head()
  if (known === undefined) return follower.caughtUp(firstStartMs, { whileReading: true })
  try {
    await follower.caughtUp(laterStartMs, { untilFault: true })
  } catch (error) {
    if (!isFault(error) || error.code === 'chain/mismatch') throw error
    const cause = builtIn ? 'the chain is not ready' : 'no Ethereum endpoint answers'
    log.warn({ block: known.number }, `${cause}: serving the names of the last run`)
  }
}
