// Gives the key of a version's private files to the edges that run the site, in the way of a secret.

import { publisherApi } from '../../base/api/publisher.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { codeKeyPurpose } from '../../content/private-files.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { admittedEdges } from '../edges-of-site.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { cidOf } from './point-name.ts'
import type { Session } from './publication-session.ts'
import { whenRegistered } from './upload-missing-blocks.ts'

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
    const { edges, isOpen } = await admittedEdges(chain, session.monitor.live(), name, cidOf(zonehash))
    await using channel = await PrivateEdges.open(chain)
    await firstSuccess(edges, async ({ addresses: [address = ''], httpPort }) => {
      const { peer } = await channel.prove({ address })
      const call = { authorization, body: sealBox(key, publicKeyOf(peer), codeKeyPurpose) }
      await whenRegistered(() =>
        callEdge(channel.encrypted({ address, httpPort }), publisherApi.setCodeKey, call),
      )
    })
    return isOpen
  })
}

/** Asks the first edge that may know. Faults: net/unreachable, secret/refused. */
export async function hasCodeKey({ monitor }: Session, authorization: string, id: string): Promise<boolean> {
  const call = { authorization, params: { id } }
  return (await firstSuccess(monitor.live(), edge => callEdge(edge, publisherApi.hasCodeKey, call))).isStored
}

async function firstSuccess<Edge, Answer>(
  edges: readonly Edge[],
  ask: (edge: Edge) => Promise<Answer>,
): Promise<Answer> {
  let failure = new Fault('net/unreachable', 'no edge answers')
  for (const edge of edges) {
    try {
      return await ask(edge)
    } catch (error) {
      if (!isFault(error)) throw error
      failure = error
    }
  }
  throw failure
}
