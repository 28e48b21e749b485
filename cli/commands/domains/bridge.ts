// `inxt domain dns bridge`: a local server for RFC 2136, for networks whose edges must not know the secret of a key.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { silentLog } from '../../../base/io/log.ts'
import { shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { createMeter } from '../../../base/meter.ts'
import { nameServersFor } from '../../../client/domains/admit-edges.ts'
import { askParent } from '../../../client/domains/ask-parent.ts'
import { recordChangeOf } from '../../../client/domains/change-zone.ts'
import { createBridge } from '../../../client/domains/update-bridge.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { serveTcp } from '../../../resolver/io/tcp.ts'
import { serveUdp } from '../../../resolver/io/udp.ts'
import { printFault, printWarning, resultTerminal } from '../../terminal.ts'
import { type DnsOptions, openSession, printResult } from './session.ts'

/** Tools that list the zone see the changes of others after this time. */
const readIntervalMs = 10_000
/** Servers are replaced while the bridge runs. */
const edgesIntervalMs = 60_000

export async function dnsBridge(domain: string, options: DnsOptions & { listen: string }): Promise<void> {
  const at = parseListenAddress('--listen', options.listen, 53)
  await using session = await openSession(domain, options)
  const { zone } = session
  if (!zone.log.hasZone)
    throw new Fault('input/invalid', `the edges have no records of ${session.domain} to change`)
  const parent = await askParent(zone.answering, zone.log.id)
  const servers = parent.isDelegated ? parent.hosts : await nameServersFor(session)
  const meter = createMeter()
  const handlers = createBridge({
    zone,
    key: session.key!,
    site: (await session.claim()).label,
    nameServers: servers.map(({ host }) => host),
    meter,
    onChange: result => printResult(recordChangeOf(session.domain, result), options),
    onRefused: why => printWarning(`An update was refused: ${why}`),
  })
  await using stack = new AsyncDisposableStack()
  const common = { ...at, ...handlers, meter, log: silentLog }
  const { port } = stack.adopt(await serveUdp(common), listener => listener.close())
  stack.adopt(await serveTcp({ ...common, port }), listener => listener.close())
  stack.defer(startInterval(readIntervalMs, () => zone.read().catch(withoutFault), printFault))
  const followEdges = async (): Promise<void> => {
    const network = await findEdges(options).catch(withoutFault)
    if (network !== undefined && network.edges.length > 0) zone.useEdges(network.edges)
  }
  stack.defer(startInterval(edgesIntervalMs, followEdges, printFault))
  resultTerminal(options).line(
    `  ready: updates of ${session.domain} are accepted at ${at.address} port ${port}. Ctrl-C stops.`,
  )
  await shutdownSignal()
}
