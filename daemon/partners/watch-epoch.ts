// Asks partners and other edges whether a restore has replaced this edge, and stops it then (docs/decisions/0130).

import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { isFault, replacedExitCode, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import { readIdentity } from '../../overlay/io/identity.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { BaseHost } from '../../services/host.ts'
import { type Epoch, partnerApi, partnerLimits } from '../../services/partners/api.ts'
import { requireNoSuccessor } from '../../services/partners/epochs/own-epoch.ts'
import type { Partners } from '../../services/partners/partners.ts'

const reviewMs = 5000
/** A test restore asks nobody, but must raise its epoch as soon as it is confirmed. */
const confirmationMs = 250
/** A silent server delays a start by this time. */
const timeoutMs = 2000

/** Must run before this edge gossips, which would replace the address of its successor. Fault state/replaced. */
export async function refuseReplacedEdge(
  { settings, folder }: EdgeContext,
  registry: Registry,
): Promise<void> {
  const identity = await readIdentity(join(folder, 'identity.pem'))
  if (identity === undefined) return
  const server = { folder, address: settings['edge.address'], peerKey: `0x${toHex(identity.publicKey)}` }
  await requireNoSuccessor(server, await askOtherEdges(registry, server.peerKey, partnerLimits.edgesMax))
}

/** Resolves when the partners have answered once, or the time is up. Fault state/replaced. */
export async function watchEpoch(host: BaseHost, partners: Partners): Promise<void> {
  const { settings, folder, registry, peers, log } = host
  const server = { folder, address: settings['edge.address'], peerKey: `0x${toHex(publicKeyOf(peers.self))}` }
  const review = async (otherEdges: number): Promise<void> => {
    if (host.mayBeTestRestore()) return
    const heard = await Promise.all([
      partners.askForEpochs(server.peerKey, timeoutMs),
      askOtherEdges(registry, server.peerKey, otherEdges),
    ])
    await partners.reviewEpoch(server, heard.flat()).catch(error => {
      if (isFault(error, 'state/replaced')) throw error
      // A disk that fails is reported as such, and must not keep the edge from serving.
      withoutFault(error)
    })
  }
  await review(0)
  const onError = (err: unknown): void => {
    if (!isFault(err, 'state/replaced')) return void log.error({ err }, 'asking for the epoch failed')
    log.error({ meaning: err.meaning, hint: err.hint }, err.message)
    // An orderly shutdown would hand old data over, and tell the other edges that the successor leaves.
    process.exit(replacedExitCode)
  }
  const pauseMs = (): number => (host.mayBeTestRestore() ? confirmationMs : reviewMs)
  host.stack.defer(startInterval(pauseMs, () => review(1), onError))
}

async function askOtherEdges(
  registry: BaseHost['registry'],
  peerKey: string,
  count: number,
): Promise<Epoch[]> {
  const others = registry.edges().filter(edge => edge.peerKey !== peerKey)
  const call = { body: { peerKeys: [peerKey] }, timeoutMs }
  const answers = sample(realRandom, others, count).map(({ address, httpPort }) =>
    callEdge({ address, httpPort, isFromOutside: true }, partnerApi.epochs, call).catch(withoutFault),
  )
  return (await Promise.all(answers)).flatMap(answer => answer?.epochs ?? [])
}
