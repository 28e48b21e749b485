// The routes at which the edges of an owner reach an edge of its host.

import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import type { Route, Routes } from '../../../edge/dependencies.ts'
import { chunksOf } from '../../../edge/semantics/body.ts'
import { type CallerCheck, serve } from '../../../edge/serve-route.ts'
import { type PartnerEdge, partnerApi, partnerLimits } from '../../../services/partners/api.ts'
import { storeEpochs } from '../../../services/partners/epochs/epochs.ts'
import { requireEpoch } from '../../../services/partners/epochs/require-epoch.ts'
import type { PartnerWire } from '../../../services/partners/partner-wire.ts'
import type { Hosted, Partnerships } from '../../../services/partners/partnerships.ts'
import type { CopyStore } from './copy-store.ts'
import { type HostedSources, holdingsOf } from './describe-hosted.ts'

interface Sources extends HostedSources {
  readonly partnerships: Partnerships
  readonly store: CopyStore
  readonly wire: PartnerWire
}

/** The main thread reads a new zone, and then saves all zones. After that it gets a pause at these rates. */
const bytesPerMs = { received: 2000, saved: 32_000 }
/** The rate limit of the routes allows one request in this time. */
const pauseMsMin = 20

export function routesForOwners(sources: Sources): Routes {
  const { mirrors, partnerships, store, wire } = sources
  const owners = callersBy(partnerships, 'ownerKey')
  const invited = callersBy(partnerships, 'invitationKey')
  // A partnership may have changed while the body of a request arrived.
  const present = (hosted: Hosted): Hosted => partnerships.hostedById(hosted.id) ?? hosted
  return {
    ...serve(partnerApi.accept, invited, async ({ caller, body: { name, key, edges } }) => {
      const hosted = present(caller)
      if (hosted.endedBy !== undefined || (hosted.ownerKey ?? key) !== key)
        throw new Fault('access/denied', 'the invitation was used or revoked', { hint: 'Ask for a new one.' })
      if (edges !== undefined) requirePermitted(wire, edges)
      if (hosted.ownerKey === undefined) await partnerships.put({ ...hosted, name, ownerKey: key })
      return {}
    }),
    ...serve(
      partnerApi.setKey,
      writers(partnerships),
      async ({ caller, peer, body: { key, revokesOthers } }) => {
        const hosted = present(caller)
        if (hosted.endedBy !== undefined || !isOwner(hosted, peer))
          throw new Fault('access/denied', 'the partnership or its key has ended')
        if (partnerships.hosted().some(other => other.id !== hosted.id && isOwner(other, key)))
          throw new Fault('input/invalid', 'another partnership has this key')
        const replacedKeys = [...(hosted.replacedKeys ?? []), { key: hosted.ownerKey!, isRevoked: false }]
          .filter(one => one.key !== key)
          .map(one => ({ ...one, isRevoked: one.isRevoked || revokesOthers }))
        if (replacedKeys.length > partnerLimits.replacedKeysMax)
          throw new Fault('input/invalid', 'the key was replaced too often, so a new partnership is needed')
        await partnerships.setKeys(hosted, { replacedKeys, ownerKey: key })
        return {}
      },
    ),
    ...serve(partnerApi.sync, owners, async ({ caller, fields, body: { offer, ends } }) => {
      const hosted = present(caller)
      if (hosted.endedBy === undefined && (offer || ends)) requireEpoch(partnerships, hosted.id, fields)
      if (hosted.endedBy === undefined && ends) await partnerships.put({ ...hosted, endedBy: 'owner' })
      else if (hosted.endedBy === undefined && offer !== undefined) {
        requirePermitted(wire, offer.edges)
        mirrors.require(hosted.id).take(offer)
        await storeEpochs(partnerships, hosted.id, offer.epochs ?? []).catch(withoutFault)
      }
      await mirrors.settle()
      return holdingsOf(sources, present(caller))
    }),
    ...paced(sources, {
      ...serve(partnerApi.putZone, writers(partnerships), async ({ caller, body }) => {
        await mirrors.require(caller.id).putZone(body)
        await mirrors.settle()
        return holdingsOf(sources, present(caller))
      }),
      ...serve(partnerApi.zoneBackup, owners, ({ caller, params }) => {
        const backup = mirrors.require(caller.id).copies.zones.get(params.domain)?.copy.backup
        if (backup === undefined) throw new Fault('content/missing', 'this edge has no copy of that zone')
        return { backup }
      }),
    }),
    ...serve(partnerApi.block, owners, async ({ caller, params }) => {
      const cid = parseCid(params.cid)
      const roots = [...mirrors.require(caller.id).copies.sites.values()].map(({ root }) => root)
      if ((await store.sizeIn(cid, roots)) === undefined)
        throw new Fault('content/missing', 'no copy at this edge has that block')
      return chunksOf(await store.blocksOf(cid)(cid))
    }),
  }
}

/** A host that may not contact the owner could neither fetch its sites, nor notice that it is down. */
function requirePermitted(wire: PartnerWire, edges: readonly PartnerEdge[]): void {
  if (edges.some(({ address }) => wire.permits(address))) return
  const addresses = edges.map(({ address }) => address).join(', ')
  throw new Fault('access/denied', `the partner may not contact the edges of the owner: ${addresses}`, {
    meaning: 'These addresses are private, or in the subnet of its server.',
    hint: 'Its team can add them to origin.privateNetworks on every edge.',
  })
}

function isOwner({ ownerKey, replacedKeys = [] }: Hosted, peer: string | undefined): boolean {
  if (peer === undefined) return false
  return ownerKey === peer || replacedKeys.some(({ key, isRevoked }) => key === peer && !isRevoked)
}

export function callersBy(
  partnerships: Partnerships,
  key: 'ownerKey' | 'invitationKey',
): CallerCheck<'partner', Hosted> {
  return {
    caller: 'partner',
    check({ peer }) {
      const all = partnerships.hosted()
      const found = all.find(one => (key === 'ownerKey' ? isOwner(one, peer) : one[key] === peer))
      if (found !== undefined) return found
      // An owner takes a denial as proof that the host keeps no copies.
      if (all.some(one => !one.endedBy && one.replacedKeys?.some(replaced => replaced.key === peer)))
        throw new Fault('input/invalid', 'this recovery key was replaced', {
          hint: 'Restore with the newest key, or ask the partner to remove the partnership and invite you again.',
        })
      if (!partnerships.isIntact()) throw new Fault('net/unreachable', 'the list of partners is damaged here')
      throw new Fault('access/denied', 'this network knows no such partner or invitation', {
        hint: 'An invitation is valid for seven days. Ask for a new one.',
      })
    },
  }
}

/** Admits the edges of an owner that may change what the host keeps. */
export function writers(partnerships: Partnerships): CallerCheck<'partner', Hosted> {
  const owners = callersBy(partnerships, 'ownerKey')
  return {
    caller: 'partner',
    async check(request) {
      const hosted = await owners.check(request)
      requireEpoch(partnerships, hosted.id, request.fields)
      return hosted
    },
  }
}

/** Answers one request of an owner at a time. The bodies of those that wait stay in the network. */
function paced({ host, mirrors, partnerships }: Sources, routes: Routes): Routes {
  const inTurn = createKeyedMutex()
  const pace = ({ definition, answer }: Route): Route => ({
    definition,
    answer(request) {
      const id = partnerships.hosted().find(one => isOwner(one, request.peer))?.id
      if (id === undefined) return answer(request)
      let receivedBytes = 0
      async function* counted(): AsyncGenerator<Uint8Array> {
        for await (const part of request.body) {
          receivedBytes += part.length
          yield part
        }
      }
      const answering = inTurn(id, async () => answer({ ...request, body: counted() }))
      void inTurn(id, async () => {
        const savedBytes = mirrors.get(id)?.copies.zoneBytes ?? 0
        const pauseMs = receivedBytes / bytesPerMs.received + savedBytes / bytesPerMs.saved
        if (pauseMs > pauseMsMin) await new Promise<void>(resolve => host.clock.after(pauseMs, resolve))
      })
      return answering
    },
  })
  return Object.fromEntries(Object.entries(routes).map(([key, route]) => [key, pace(route)]))
}
