// Gives the key of a version's private files to the edges that run the site, as a site secret.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { retry } from '../../base/io/poll.ts'
import { codeKeyPurpose } from '../../content/private-files.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { admittedEdges } from '../edges/edges-of-site.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { registrationWaiter } from './await-registration.ts'
import { cidOf } from './point-name.ts'
import type { Session } from './publication-session.ts'

/** Time for the replicas of a site to learn of its new name, or to be replaced if they are down. */
const awaitReplicas = { withinMs: 20_000, pauseMs: 200, pauseMsMax: 2000 }

/** Returns whether every edge of the network may read the key. Faults: net/unreachable, secret/refused, chain/*. */
export function sendCodeKey(
  session: Session,
  name: string,
  authorization: string,
  key: Uint8Array,
): Promise<boolean> {
  const { chain } = session.account
  return session.steps.step('the edges of the site have the key of its code', async () => {
    const { zonehash } = await readName(chain.reader, chain.addresses, name)
    const { edges, keys, isOpen } = await admittedEdges(chain, session.monitor.live(), name, cidOf(zonehash))
    const channel = await PrivateEdges.open(chain)
    const whenRegistered = registrationWaiter(session.monitor, name)
    const send = async ({ addresses: [address = ''], httpPort }: RegisteredEdge): Promise<void> => {
      const { peer } = await channel.prove({ address, keys })
      const call = { authorization, body: sealBox(key, publicKeyOf(peer), codeKeyPurpose) }
      await whenRegistered(() =>
        callEdge(channel.encrypted({ address, httpPort, keys }), publisherApi.setCodeKey, call),
      )
    }
    await retry(
      awaitReplicas,
      () => askInTurn(edges, send, isFault),
      error => isFault(error, 'net/unreachable'),
    )
    return isOpen
  })
}

/** Asks the first edge that may have the key. Faults: net/unreachable, secret/refused. */
export async function hasCodeKey({ monitor }: Session, authorization: string, id: string): Promise<boolean> {
  const call = { authorization, params: { id } }
  const answer = await askInTurn(
    monitor.live(),
    edge => callEdge(edge, publisherApi.hasCodeKey, call),
    isFault,
  )
  return answer.isStored
}
