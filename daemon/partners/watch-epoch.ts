// Stops this edge if a restore has replaced it, and tells those that it has replaced (docs/design/backups.md).

import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { isFault, replacedExitCode, withoutFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import { publicEdgeAddress } from '../../config/public-ports.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { readIdentity } from '../../overlay/io/identity.ts'
import { type PeerId, publicKeyOf } from '../../overlay/peer-id.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import { refusedCopy } from '../../services/backups/io/restored-copy.ts'
import type { PossibleEdges } from '../../services/chain/possible-edges.ts'
import { writeRestoreMark } from '../../services/chain/restore-mark.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { findAnswering } from '../../services/health/duplicate-identity.ts'
import type { BaseHost } from '../../services/host.ts'
import { type Epoch, partnerApi, partnerLimits } from '../../services/partners/api.ts'
import { readEpochState } from '../../services/partners/epochs/epoch-file.ts'
import { findSuccessor, requireNoSuccessor, reviewEpoch } from '../../services/partners/epochs/own-epoch.ts'
import { noticePause, noticeRoute, sendNotices } from '../../services/partners/epochs/replacement-notices.ts'
import { askForEpochs, epochTimeoutMs } from '../../services/partners/io/ask-for-epochs.ts'
import { callPartner, type PartnerWire } from '../../services/partners/partner-wire.ts'
import type { Partnerships } from '../../services/partners/partnerships.ts'

const reviewMs = 5000
/** A test restore asks nobody, but must raise its epoch as soon as it is confirmed. */
const confirmationMs = 250
/** An address in the parent zone may belong to a stranger. */
const unknownEdgesMs = 60_000

/** Must run before this edge gossips, which would replace the address of its successor. Faults as `watchEpoch`. */
export async function refuseReplacedEdge(context: EdgeContext, registry: Registry): Promise<void> {
  const { settings, folder } = context
  const identity = await readIdentity(join(folder, 'identity.pem'))
  if (identity === undefined) return
  const server = { folder, address: settings['edge.address'], peerKey: peerKeyOf(identity.id) }
  const heard = await askOtherEdges(registry, server.peerKey, partnerLimits.edgesMax)
  await spareRunningServer(context, identity.id, heard)
  await requireNoSuccessor(server, heard)
}

/**
 * Returns the route for a successor when the partners have answered once, or the time is up. Faults: state/replaced,
 * state/copied.
 */
export async function watchEpoch(
  host: BaseHost,
  partnerships: Partnerships,
  wire: PartnerWire,
  possibleEdges: PossibleEdges | undefined,
): Promise<Routes> {
  const { settings, folder, registry, peers, log } = host
  const server = { folder, address: settings['edge.address'], peerKey: peerKeyOf(peers.self) }
  const review = async (otherEdges: number): Promise<void> => {
    if (host.mayBeTestRestore()) return
    const heard = await Promise.all([
      askHosts(peers, partnerships, wire),
      askOtherEdges(registry, server.peerKey, otherEdges),
    ])
    await spareRunningServer(host, peers.self, heard.flat())
    await reviewEpoch(server, host, partnerships, heard.flat()).catch(error => {
      if (isFault(error, 'state/replaced')) throw error
      // A disk that fails is reported as such, and must not keep the edge from serving.
      withoutFault(error)
    })
  }
  await review(0)
  const onError = (err: unknown): void => {
    if (!isFault(err, 'state/replaced') && !isFault(err, 'state/copied'))
      return void log.error({ err }, 'asking for the epoch failed')
    log.error({ meaning: err.meaning, hint: err.hint }, err.message)
    // An orderly shutdown would hand old data over, and tell the other edges that the successor leaves.
    process.exit(replacedExitCode)
  }
  const pauseMs = (): number => (host.mayBeTestRestore() ? confirmationMs : reviewMs)
  host.stack.defer(startInterval(pauseMs, () => review(1), onError))

  // An only edge without a partner has nobody to ask, but the parent zone names its successor.
  const stopped = new AbortController()
  host.stack.defer(() => stopped.abort())
  const askUnknownEdges = async (): Promise<void> => {
    if (host.mayBeTestRestore()) return
    const known = registry.edges().map(({ address }) => address)
    const heard = await askForEpochs((await possibleEdges?.list(known, stopped.signal)) ?? [], server.peerKey)
    if (heard.length > 0) await requireNoSuccessor(server, heard)
  }
  askUnknownEdges().catch(onError)
  host.stack.defer(startInterval(unknownEdgesMs, askUnknownEdges, onError))

  let noticeMs = noticePause.minMs
  const tellPredecessors = async (): Promise<void> => {
    if (!host.mayBeTestRestore()) noticeMs = await sendNotices(server, peers.sign, host.date())
  }
  host.stack.defer(startInterval(() => noticeMs, tellPredecessors, onError))
  return noticeRoute(server, onError)
}

/** Returns what the hosts of this team say of its edges, unverified. */
async function askHosts(
  peers: BaseHost['peers'],
  partnerships: Partnerships,
  wire: PartnerWire,
): Promise<Epoch[]> {
  const keys = new Set([peerKeyOf(peers.self), ...peers.registered().map(({ peerKey }) => peerKey)])
  const call = { body: { peerKeys: [...keys].slice(0, partnerLimits.edgesMax) }, timeoutMs: epochTimeoutMs }
  const answers = partnerships
    .owned()
    .flatMap(({ endedBy, edges }) => (endedBy === undefined ? edges : []))
    .map(edge => callPartner(wire, edge, partnerApi.epochs, call).catch(withoutFault))
  return (await Promise.all(answers)).flatMap(answer => answer?.epochs ?? [])
}

function askOtherEdges(registry: BaseHost['registry'], peerKey: string, count: number): Promise<Epoch[]> {
  const others = registry.edges().filter(edge => edge.peerKey !== peerKey)
  return askForEpochs(sample(realRandom, others, count), peerKey)
}

/** Turns a confirmed restore into a refused copy if the server that it would replace answers. Fault state/copied. */
async function spareRunningServer(
  { settings, folder }: Pick<EdgeContext, 'settings' | 'folder'>,
  peer: PeerId,
  heard: readonly Epoch[],
): Promise<void> {
  if (!(await readEpochState(folder)).isDue) return
  const address = await findSuccessor(folder, peerKeyOf(peer), heard)
  if (address === undefined || address === settings['edge.address']) return
  const original = { ...publicEdgeAddress(settings), address, wasRunning: true }
  if ((await findAnswering(peer, original, [])) === undefined) return
  await writeRestoreMark(folder, original)
  throw refusedCopy(folder, original)
}

const peerKeyOf = (peer: PeerId): string => `0x${toHex(publicKeyOf(peer))}`
