// A test helper: an edge with real keys, the channel, and an HTTP port for the routes of earlier edges.

import type { TestContext } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { Content, Routes } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import type { TestEdges } from '../../overlay/io/testing-channel.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { createVerify } from '../../overlay/signature.ts'
import type { Peer, Peers } from '../host.ts'

const verify = createVerify()

/** `serve` opens the HTTP port, and adds the edge to `live`. */
export async function addTestPeer(t: TestContext, edges: TestEdges, live: Peer[], isEarlier = false) {
  const { peer, identity, channel, host } = await edges.add({ isEarlier })
  const peers: Pick<Peers, 'self' | 'live' | 'members' | 'channel' | 'sign' | 'verify' | 'seal' | 'open'> = {
    self: peer,
    live: () => live,
    members: () => live,
    // An earlier edge does not check addresses.
    channel: isEarlier ? { connect: channel.connect, listen() {}, async verify() {} } : channel,
    sign: identity.sign,
    verify: (from, bytes, signature) => verify(publicKeyOf(from), bytes, signature),
    seal: (to, text, purpose) => sealBox(text, publicKeyOf(to), purpose),
    open: (box, purpose) => openSealedBox(box, identity.key, purpose),
  }
  const serve = async (routes: Routes): Promise<Peer> => {
    const address = host.address.host
    const meter = createMeter()
    const sites = { find: () => 'unknown' as const }
    const ingress = createIngress({
      suffixes: ['inxt'],
      ownHosts: [address],
      routes,
      meter,
      sites,
      content: {} as Content,
    })
    const server = await serveHttp({ address, port: 0, ingress, log: silentLog, meter })
    t.after(() => server.close(0))
    const edge = { peer, address, httpPort: server.port } as Peer
    live.push(edge)
    return edge
  }
  return { host: { date: Date.now, log: silentLog, peers }, serve }
}
