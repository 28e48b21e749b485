// Tells the indexers of `ipfs.indexers` when the advertisements of this edge have a new head. They then fetch the rest.

import { multiaddr } from '@multiformats/multiaddr'
import * as v from 'valibot'
import { createHttpClient } from '../../../../base/io/http-client.ts'
import type { Host } from '../../../../services/host.ts'
import { Advertisements, type Change } from '../advertisements.ts'

const savedFile = v.object({
  version: v.literal(1),
  changes: v.array(
    v.tuple([v.pipe(v.string(), v.regex(/^b[a-z2-7]{7,119}$/)), v.boolean(), v.array(v.string())]),
  ),
})
/** An indexer forgets a provider that has been silent for days. */
const repeatedMs = 6 * 3_600_000
const limits = { bytesMax: 4096, totalMs: 20_000 }

/** `addresses` returns the multiaddresses of this edge, which has none before it is registered. */
export async function announceToIndexers(
  host: Host,
  addresses: () => readonly string[],
): Promise<Advertisements> {
  const { settings, clock, log, peers } = host
  const chain = new Advertisements(peers)
  const file = await host.openStateFile<Change>('advertisements.json', {
    parse: json => (v.is(savedFile, json) ? json.changes : undefined),
    text: () => JSON.stringify({ version: 1, changes: chain.changes }),
  })
  for (const change of file.restored) await chain.append(change)
  const client = createHttpClient({ connectionsMax: 1, idleConnectionMs: 4000 })
  host.stack.defer(() => {
    client.close()
    return file.close()
  })
  const indexers = settings['ipfs.indexers'].split(',').map(url => ({
    url: url.replace(/(\/announce)?\/*$/, '/announce'),
    head: '',
    at: 0,
    hasFailed: false,
  }))

  const announce = async (indexer: (typeof indexers)[number], head: string): Promise<void> => {
    if (indexer.head === head && clock.now() < indexer.at + repeatedMs) return
    // Plain HTTP needs no certificate, and the advertisements are signed.
    const Addrs = addresses()
      .filter(address => !address.includes('/tls/'))
      .map(address => Buffer.from(multiaddr(`${address}/p2p/${peers.self}`).bytes).toString('base64'))
    const body = JSON.stringify({ Cid: { '/': head }, Addrs })
    const headers = { 'content-type': 'application/json' }
    const what = await client.request(indexer.url, { ...limits, method: 'PUT', headers, body }).then(
      ({ status }) => (status < 300 ? undefined : `it answers ${status}`),
      (error: Error) => error.message,
    )
    if (what === undefined) Object.assign(indexer, { head, at: clock.now() })
    else if (!indexer.hasFailed)
      log.warn({ indexer: indexer.url, what }, 'an announcement failed; it will be retried')
    indexer.hasFailed = what !== undefined
  }

  host.every(settings['ipfs.intervalMs'], 'announcing to indexers', async () => {
    if (addresses().length === 0 || host.mayBeTestRestore()) return
    const before = chain.head
    const isAnnounced = indexers.some(({ head }) => head === before?.toString())
    await chain.update(await host.content.publishedRoots(), addresses(), isAnnounced)
    const { head } = chain
    if (head !== before) file.write()
    if (head !== undefined) await Promise.all(indexers.map(indexer => announce(indexer, head.toString())))
  })
  return chain
}
