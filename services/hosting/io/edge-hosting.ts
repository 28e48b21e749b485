// Applications in containers at an edge: its offer, the applications that it runs, and the way to those of others.
//
//   site: /api/* app:myapp ─► origin of myapp ─┬─► container on this machine
//                                              └─► another edge ─► its container

import { access, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { machinesPath } from '../../../base/api/hosting.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import type { ContentPart } from '../../../daemon/content/content.ts'
import type { ServiceContext } from '../../../daemon/edge-context.ts'
import { createOriginRules } from '../../../daemon/http/origins.ts'
import type { Network } from '../../../daemon/live-network.ts'
import type { Overlay } from '../../../daemon/overlay/overlay.ts'
import type { PaymentPart } from '../../../daemon/payments/payments.ts'
import type { Reputation } from '../../../daemon/reputation/reputation.ts'
import type { Route, Routes } from '../../../edge/dependencies.ts'
import { createGuard, lookupBy } from '../../../edge/io/origin/public-address.ts'
import type { Origin } from '../../../edge/proxy/origin-messages.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { createVerify } from '../../../overlay/signature.ts'
import type { ChannelKeys } from '../../io/secure-channel.ts'
import { siteFiles } from '../../site-files.ts'
import { SiteLogs } from '../../site-logs.ts'
import { createApplications } from '../applications.ts'
import { applicationRoute, appRoutes, notHere } from '../applications-api.ts'
import { commandRoute } from '../command-route.ts'
import { createInstanceStates } from '../instance-states.ts'
import type { MachineFacts } from '../machines-route.ts'
import { startMeasuring } from '../measure-machines.ts'
import { createAppOrigin } from './app-origin.ts'
import { exportFolder } from './export-folder.ts'
import type { Internet } from './internet-proxy.ts'
import type { Host, HostOptions } from './run-applications.ts'

export interface Hosting {
  readonly routes: Routes
  /** Where requests for an application go. */
  readonly origin: (name: string) => Origin & { close(): Promise<void> }
  /** What an application printed here since the line `after`. */
  readonly log: SiteLogs['read']
}

interface HostingSources extends Pick<MachineFacts, 'countryOf'> {
  readonly payments: Pick<PaymentPart, 'isRefused'>
  readonly reputation: Pick<Reputation, 'of'>
}

const imageFilesMax = 2000

export async function openHosting(
  context: ServiceContext,
  network: Network,
  { blocks, gateway }: Pick<ContentPart, 'blocks' | 'gateway'>,
  { payments, countryOf, reputation }: HostingSources,
): Promise<Hosting> {
  const { settings, log, folder, usage } = context
  const { overlay } = network
  const find = createApplications(
    network,
    siteFiles((cid, root, signal) => blocks.get(cid, { root, signal })),
  )
  const logs = new SiteLogs()
  const { now } = realClock
  let host: Host | undefined
  const states = createInstanceStates(network, name => host?.answer(name) ?? notHere)
  if (settings['hosting.run'] === 'on') {
    host = await openOwnHost(context, network, blocks, {
      find,
      self: overlay.peer,
      folder: join(folder, 'hosting'),
      states: () => states,
      isUnpaid(name) {
        const entry = network.name(name)
        return entry !== undefined && payments.isRefused(entry.owner)
      },
      onLine: (name, stream, text) => logs.add(name, { at: Date.now(), level: stream, text }),
    })
  } else {
    void endOffer(join(folder, 'hosting'), overlay).catch(error =>
      log.warn({ err: error }, 'the images of applications could not be deleted'),
    )
  }
  const facts = { countryOf, scoreOf: (peer: string) => reputation.of(peer).score }
  const measured = startMeasuring(context, network, gateway)
  const keys = keysOf(network)
  return {
    log: (name, after) => logs.read(name, after),
    routes: {
      [`GET ${machinesPath}`]: lazily(async () => {
        const { createMachinesRoute } = await import('../machines-route.ts')
        return createMachinesRoute(network, { ...facts, measured, now })
      }),
      ...appRoutes(() => host, keys),
      ...applicationRoute(network, find, states),
      ...commandRoute({
        self: overlay.peer,
        date: Date.now,
        now,
        publishersOf(name) {
          const entry = network.name(name)
          return entry && [entry.owner, entry.delegate]
        },
        async execute(name, service, command) {
          if (host !== undefined) return host.execute(name, service, command)
          throw new Fault('app/failed', notHere.why)
        },
      }),
    },
    origin: name =>
      createAppOrigin(name, {
        settings,
        network,
        find,
        states,
        keys,
        socketOf: one => host?.socketOf(one),
        onRequest(site, machine) {
          usage.add({ service: 'hosting', site, unit: 'requests', amount: 1 })
          if (machine === overlay.peer) host?.visited(site, machine)
        },
      }),
  }
}

/** A route whose code is loaded with the first request. */
function lazily(load: () => Promise<Route>): Route {
  let route: Promise<Route> | undefined
  return { bytesMax: 0, answer: async request => (await (route ??= load())).answer(request) }
}

type OwnPart = 'find' | 'self' | 'folder' | 'states' | 'isUnpaid' | 'onLine'

/** Undefined if this machine cannot run applications. */
async function openOwnHost(
  context: ServiceContext,
  network: Network,
  blocks: ContentPart['blocks'],
  own: Pick<HostOptions, OwnPart>,
): Promise<Host | undefined> {
  const { settings, log, stack, usage } = context
  const { openSealed } = network.overlay
  // Most edges never need this code.
  const { openHost } = await import('./run-applications.ts')
  const { createOfferPublication, termsOf } = await import('./publish-offer.ts')
  const { distanceBetween } = await import('../machines-route.ts')
  const offer = createOfferPublication(network.overlay, own.folder, err =>
    log.warn({ err }, 'the offer of this machine could not be published'),
  )
  const host = await openHost({
    ...own,
    settings,
    log,
    stack,
    openSealed,
    internet: internetOf(context, network),
    onFree: free => offer.publish({ ...termsOf(settings), ...free }),
    exportImages: (root, to, bytesMax) =>
      exportFolder(cid => blocks.get(cid, { root: parseCid(root) }), root, 'images', to, {
        bytesMax,
        filesMax: imageFilesMax,
      }),
    edgeOf: peer => network.members().find(edge => edge.peer === peer),
    onUsage: (site, unit, amount) => usage.add({ service: 'hosting', site, unit, amount }),
    distanceMs: (from, to) => distanceBetween(network, from, to),
  }).catch(error => {
    if (!isFault(error)) throw error
    log.warn({ what: error.message, hint: error.hint }, 'this machine runs no applications')
    return undefined
  })
  if (host !== undefined) offer.publish({ ...termsOf(settings), ...host.free() })
  return host
}

/** Undefined unless the operator allows it. Networks that sites may use as origins are not for applications. */
function internetOf(context: ServiceContext, network: Network): Internet | undefined {
  const { settings } = context
  if (settings['hosting.internet'] === 'off') return undefined
  const isOurs = (address: string): boolean =>
    network.liveEdges().some(edge => edge.address === address || edge.ipv6 === address)
  const policy = { suffix: settings['edge.suffix'], isSite: () => false, isOurs }
  const guard = createGuard({ allowed: [], isOurs })
  const { refuses } = createOriginRules(context, policy)
  return { refuses, permits: guard.permits, lookup: lookupBy(guard) }
}

/** After `hosting.run` was switched off: withdraws the offer of an earlier run, and frees the disk. */
async function endOffer(folder: string, overlay: Overlay): Promise<void> {
  const isUsed = await access(folder).then(
    () => true,
    () => false,
  )
  if (!isUsed) return
  const { createOfferPublication } = await import('./publish-offer.ts')
  await createOfferPublication(overlay, folder, () => {}).withdraw()
  await rm(folder, { recursive: true, force: true })
}

function keysOf(network: Network): ChannelKeys {
  const { overlay } = network
  const verify = createVerify()
  return {
    self: overlay.peer,
    sign: overlay.sign,
    seal: overlay.seal,
    open: overlay.openSealed,
    now: Date.now,
    verify(peer, bytes, signature) {
      const isAlive = network.members().some(edge => edge.peer === peer)
      return isAlive && verify(publicKeyOf(peer), bytes, signature)
    },
  }
}
