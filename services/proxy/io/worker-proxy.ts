// This service in a worker: a lease on the knowledge of purges, and connections to shields.
// Purges themselves need no message, because the cache is in shared memory.

import type { Duplex } from 'node:stream'
import { LRUCache } from 'lru-cache'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import {
  createEpoch,
  type Epoch,
  LeasedAnswers,
  revokeLeases,
} from '../../../base/io/threads/leased-answers.ts'
import { type Link, topic } from '../../../base/io/threads/link.ts'
import { openStream, serveStreams, streamTopic } from '../../../base/io/threads/remote-streams.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import type { OtherEdges, ShieldWay, WebServerOfEdge } from '../../../edge/proxy/other-edges.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { Host } from '../../host.ts'
import type { PageNotices } from '../page-notices.ts'
import type { PurgeLease, Purges } from '../purges.ts'
import type { ShieldChoice } from '../shield-choice.ts'
import { type ChosenShield, ShieldClients } from './shield-clients.ts'

type ShieldQuestion = Parameters<OtherEdges['shieldOf']>
type OriginQuestion = Parameters<OtherEdges['checkWays']>

const epochTopic = topic<undefined, Epoch>('proxy.epoch')
const leaseTopic = topic<undefined, PurgeLease>('proxy.lease')
const noticeTopic = topic<Parameters<OtherEdges['tell']>>('proxy.notice')
const shieldTopic = topic<ShieldQuestion, ChosenShield | undefined>('proxy.shield')
const checkTopic = topic<OriginQuestion, ShieldWay | undefined>('proxy.check')
const sparesTopic = topic<OriginQuestion, string[]>('proxy.spares')
const shieldStreams = streamTopic<PeerId>('proxy.connect')
const webServerStreams = streamTopic<WebServerOfEdge>('proxy.webServer')
const membersTopic = topic<readonly PeerId[]>('proxy.members')

const renewMs = 500
/** Most requests have no shield, as on a single server. They should not each wait for the main thread. */
const withoutShield = { max: 1000, ttl: 1000 }

interface MainParts {
  readonly peers: Pick<Host['peers'], 'onChange'>
  /** Returns the edges that may still answer as shields. */
  readonly answering: () => readonly PeerId[]
  readonly purges: Pick<Purges, 'lease'>
  readonly notices: Pick<PageNotices, 'tell'>
  readonly chooseShield: (...question: ShieldQuestion) => Promise<ChosenShield | undefined>
  readonly choice: Pick<ShieldChoice, 'check' | 'sparesOf'>
  readonly connect: (peer: PeerId) => Promise<Duplex>
  readonly connectWebServer: (server: WebServerOfEdge) => Promise<Duplex>
}

export function shareProxyService(group: ThreadGroup, parts: MainParts): void {
  const { peers, answering, purges, chooseShield, connect, connectWebServer } = parts
  const epoch = createEpoch()
  group.each(link => {
    link.handle(epochTopic, () => epoch)
    link.handle(leaseTopic, () => purges.lease())
    link.handle(noticeTopic, told => parts.notices.tell(...told))
    link.handle(shieldTopic, question => chooseShield(...question))
    link.handle(checkTopic, question => parts.choice.check(...question))
    link.handle(sparesTopic, question => parts.choice.sparesOf(...question))
    serveStreams(link, shieldStreams, connect)
    serveStreams(link, webServerStreams, connectWebServer)
  })
  peers.onChange(() => {
    revokeLeases(epoch)
    const members = answering()
    for (const link of group.links) link.send(membersTopic, members)
  })
}

export async function openWorkerProxyService({
  link,
  settings,
  meter,
  stack,
}: Pick<Host, 'settings' | 'meter' | 'stack'> & { readonly link: Link }): Promise<OtherEdges> {
  const connect = (peer: PeerId) => openStream(link, shieldStreams, peer)
  const shields = new ShieldClients({ settings, meter, now: realClock.now, connect })
  const direct = new LRUCache<string, true>(withoutShield)
  link.handle(membersTopic, members => {
    shields.keepOnly(members)
    direct.clear()
  })
  stack.defer(() => shields.keepOnly([]))
  return {
    knowsPurges: leasedKnowledge(link, await link.call(epochTopic, undefined)),
    tell: (...told) => link.send(noticeTopic, told),
    async shieldOf(...question) {
      const key = question.join(' ')
      if (direct.has(key)) return undefined
      const chosen = await link.call(shieldTopic, question)
      if (chosen === undefined) direct.set(key, true)
      return shields.wayTo(chosen, question[3])
    },
    async checkWays(...question) {
      const way = await link.call(checkTopic, question).catch(withoutFault)
      if (way === 'only' || way === 'quicker') direct.clear()
      return way
    },
    sparesOf: (...question) => link.call(sparesTopic, question),
    connectWebServer: server => openStream(link, webServerStreams, server),
  }
}

function leasedKnowledge(link: Link, epoch: Epoch): OtherEdges['knowsPurges'] {
  const { now } = realClock
  const ask = async () => {
    const value = await link.call(leaseTopic, undefined)
    return { value, validMs: value.endsAt - now() }
  }
  const leases = new LeasedAnswers({ epoch, entriesMax: 1, now, renewMs, ask })
  return () => {
    const lease = leases.get('')
    // The process may have been paused while the answer was on its way.
    return lease instanceof Promise ? lease.then(({ knows, endsAt }) => now() < endsAt && knows) : lease.knows
  }
}
