// `inxt service register --through-edge`: a web server behind a router, whose requests an edge carries.

import { targetOf } from '../../../base/api/route.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { encodeText } from '../../../overlay/records/dns-sd-registration.ts'
import { hostLabelOf } from '../../../resolver/zone/dns-sd-records.ts'
import { discoveryApi } from '../../../services/discovery/api.ts'
import { printJson } from '../../terminal.ts'
import { type CarriedOptions, carryRequests } from './edge-tunnel.ts'
import { openMachineKey } from './machine-key.ts'
import {
  addressOf,
  awaitEdges,
  keepRegistered,
  leaseMsDefault,
  networkOf,
  openFor,
  type RegisterOptions,
  typeLabel,
  typeOf,
  untilShutdown,
} from './register.ts'
import type { Offer } from './registrar.ts'

const webType = '_http._tcp'
const retryMs = 5000

/** Runs until Ctrl-C. When its edge is lost, the nearest of the others takes over. */
export async function registerThroughEdge(name: string, options: RegisterOptions): Promise<void> {
  const label = hostLabelOf(name)
  if (label === undefined)
    throw new Fault('input/invalid', `${JSON.stringify(name)} cannot be part of a host name`)
  if (typeOf(options.type) !== webType || options.check !== undefined)
    throw new Fault(
      'input/invalid',
      '--through-edge is for web servers, and edges check them by themselves',
      {
        hint: `Use --type ${webType} without --check.`,
      },
    )
  const ended = untilShutdown()
  const identity = await openMachineKey()
  const lost = new Set<string>()
  const progress = { isShown: false }
  while (!ended.aborted) {
    try {
      const opened = await openFor(options.under, options, lost)
      const { edge, answer } = opened.nearest
      const host = `${label}.${opened.domain}`
      const [own = 'localhost'] = options.host
      await serve(name, options, opened, ended, {
        identity,
        host,
        target: { host: own, port: options.port },
        progress,
        edge: { peer: answer.edge, address: edge.address, httpPort: edge.httpPort },
      })
      if (opened.network.edges.length === 1) {
        if (!progress.isShown && !ended.aborted)
          throw new Fault('net/unreachable', 'no edge of the network carries the requests')
        lost.clear()
      }
      lost.add(edge.address)
    } catch (error) {
      // A laptop that slept or changed its network tries again.
      if (!progress.isShown || !isFault(error)) throw error
      await delay(retryMs, ended)
    }
  }
}

type Opened = Awaited<ReturnType<typeof openFor>>

/** Runs until the edge is lost or `ended` aborts. */
async function serve(
  name: string,
  options: RegisterOptions,
  { registrar, domain, edges, network, terminal }: Opened,
  ended: AbortSignal,
  { progress, ...carried }: CarriedOptions & { readonly progress: { isShown: boolean } },
): Promise<void> {
  const { edge, host } = carried
  const { lease: leaseMs = leaseMsDefault } = options
  const kind = { domain, type: webType }
  const offer: Offer = {
    name,
    hosts: [edge.address],
    port: edge.httpPort,
    weight: options.weight,
    subtypes: options.subtype.map(typeLabel),
    allow: options.allow.map(networkOf),
    text: encodeText(options.tag.map(tag => Buffer.from(tag, 'utf8'))),
    check: `http:${targetOf(discoveryApi.tunnel, { params: { host } })}`,
    state: 'passing',
    edge: edge.peer,
    isTied: true,
  }
  const record = await registrar.register(kind, offer, leaseMs)
  const lost = new AbortController()
  const keeping = keepRegistered(
    registrar,
    kind,
    offer,
    { leaseMs, record },
    AbortSignal.any([ended, lost.signal]),
  )
  const report = async (): Promise<void> => {
    const [seen] = await awaitEdges(edges, kind, name, true)
    const url = seen && addressOf(seen.entry, network)
    if (options.json) return printJson({ ...kind, name, url, edge: edge.address })
    terminal.line(`\n  The edge ${edge.address} forwards the requests for ${name} until Ctrl-C`)
    terminal.line(`  ${terminal.paint('cyan', url ?? host)}\n`)
  }
  await carryRequests(carried, ended, () => {
    if (!progress.isShown) void report()
    progress.isShown = true
  })
  lost.abort()
  await keeping
}
