// Connects an edge to IPFS: sites follow their names and pins there, and IPFS nodes find the sites of the network.

import { join } from 'node:path'
import { openOnce } from '../../base/concurrency/open-once.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { sourceContenthash, sourceRoot } from '../../content/ipfs/content-path.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Ens } from '../../registry-contract/ens/io/ens.ts'
import type { PinNote } from '../../registry-contract/signed/pin-note.ts'
import { followingApi } from '../../services/content/api/following.ts'
import type { Host, Service } from '../../services/host.ts'
import { ipfsApi } from './api.ts'
import { multiaddrsOf, routingRoutes, urlOf } from './service/delegated-routing.ts'
import { Following } from './service/following.ts'
import { IpfsSources, type ResolveEns } from './service/io/ipfs-sources.ts'
import { PinNotes } from './service/pin-notes.ts'
import { pinningRoutes } from './service/pinning-service.ts'

const notFollowing = { source: null, root: null, isCurrent: false, isBusy: false, problem: null }

export async function open(host: Host): Promise<Service> {
  const { settings, peers } = host
  const suffix = settings['edge.suffix']
  let sites: Following | undefined
  const notes = await PinNotes.open(host, (label, source) => sites?.find(label, source))
  const sources = new IpfsSources(host, notes, ensResolver(host))
  const following = new Following(host, sources)
  sites = following
  const addNote = async (name: string, note: PinNote): Promise<void> => {
    await host.access.confirmRights()
    if (notes.add(name, note)) void notes.spread(name, note)
    await notes.saved()
  }
  const self = () => peers.registered().find(({ peer }) => peer === peers.self)
  const addresses = (): string[] => [self()].flatMap(edge => (edge ? multiaddrsOf(edge, suffix) : []))
  const advertisements =
    settings['ipfs.indexers'] === ''
      ? undefined
      : await (await import('./service/io/announce-to-indexers.ts')).announceToIndexers(host, addresses)
  return {
    routes: {
      ...routingRoutes(host),
      ...pinningRoutes(host, {
        following,
        notes,
        spread: (name, note) => notes.spread(name, note),
        delegates: () => addresses().map(address => `${address}/p2p/${peers.self}`),
      }),
      ...serve(followingApi.state, ({ params: { name }, query }) => {
        const site = following.find(name, query.source)
        const edge = self()
        if (edge === undefined) throw new Fault('net/unreachable', 'this edge is not registered yet')
        const note = site && notes.get(name, site.source)
        return { ...(site?.state() ?? notFollowing), note, url: urlOf(edge, suffix) }
      }),
      ...serve(
        followingApi.prepare,
        host.publishers,
        async ({ params: { name }, body: { source, note }, caller }) => {
          if (caller.grant.root !== sourceRoot(source))
            throw new Fault('access/denied', 'the grant is for another source')
          // This rejects a source that no contenthash can name.
          sourceContenthash(source)
          following.prepare(name, source)
          if (note !== undefined) await addNote(name, note)
          return {}
        },
      ),
      ...serve(followingApi.note, async ({ params: { name }, body }) => {
        await addNote(name, body)
        return {}
      }),
      ...serve(ipfsApi.advertisement, ({ params }) => {
        const bytes = advertisements?.get(params.cid)
        if (bytes !== undefined) return bytes
        throw new Fault('content/missing', 'this edge has no such advertisement', {
          hint: 'An edge advertises its sites if ipfs.indexers is set.',
        })
      }),
    },
  }
}

/** ENS needs an EVM, which is loaded when the first site follows an ENS name. */
function ensResolver(host: Host): ResolveEns {
  const ens = openOnce(async (): Promise<Ens> => {
    const { openEns } = await import('../../services/gateway/io/open-ens.ts')
    return openEns({ ...host, folder: join(host.folder, 'following') })
  }, host.clock.now)
  return async name => {
    const { contentOf } = await import('../../services/gateway/io/open-ens.ts')
    const record = await (await ens()).lookUp(name).catch(cause => {
      // Publishers read this message, and cannot know which endpoints are meant.
      if (!isFault(cause, 'chain/unreachable')) throw cause
      throw new Fault(cause.code, `The edge cannot read ENS through its ens.rpc. ${cause.message}`, { cause })
    })
    return contentOf(record)
  }
}
