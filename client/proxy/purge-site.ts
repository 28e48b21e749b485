// Purges and purge keys, for a caller that has no open chain.

import { Fault } from '../../base/fault.ts'
import { type Purge, purgedUrl } from '../../edge/cache/purge-request.ts'
import { purgeGenerationKey } from '../../registry-contract/signed/purge-key.ts'
import type { PurgeResult } from '../../services/proxy/api.ts'
import { requireRight } from '../access/rights.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { nextGeneration } from '../keys/key-generation.ts'
import { withWallet } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import { createPurgeKey, purgeCache, requirePurge } from './purge-cache.ts'

interface Named {
  /** Paths or URLs. One without a query stands for all its queries. */
  readonly urls?: readonly string[] | undefined
  readonly prefixes?: readonly string[] | undefined
  readonly tags?: readonly string[] | undefined
  readonly all?: boolean | undefined
}

export interface PurgeRequest extends SiteRequest, Named {}

export interface Purged extends PurgeResult {
  readonly name: string
  /** Addresses of offline edges, which catch up when they are back. */
  readonly offline: readonly string[]
  readonly ms: number
}

export interface PurgeKey {
  readonly name: string
  readonly key: string
  readonly url: string
  /** In ms since the epoch. */
  readonly untilAt: number
}

/** Allowance for clock skew between the caller and an edge. */
const ownKeyMs = 600_000
export const purgeKeyDaysMax = 3650
/** A query may list paths, and a path may have commas, as in `/w_100,h_100/a.png`. */
const severalUrls = /(\s|^[^?]*,)(\/|https?:\/\/)|,$/i

/** Fault input/invalid. */
export function requireNamed({ urls = [], prefixes = [], tags = [], all = false }: Named): Purge {
  if (!all && urls.length + prefixes.length + tags.length === 0)
    throw new Fault('input/invalid', 'the purge has no targets', {
      hint: 'List URLs or paths after the site, or use --prefix, --tag or --all.',
    })
  const relative = [...urls, ...prefixes].find(url => !purgedUrl.test(url))
  if (relative !== undefined)
    throw new Fault('input/invalid', `${relative} is neither a path nor a URL`, {
      hint: 'Begin a path with "/", and a URL with https://.',
    })
  const starred = [...urls, ...prefixes].find(url => url.endsWith('*'))
  if (starred !== undefined)
    throw new Fault('input/invalid', `${starred} ends in "*", which is not a wildcard here`, {
      hint: `Use --prefix ${starred.slice(0, -1)}, or write %2A for a star in the URL.`,
    })
  const joined = [...urls, ...prefixes].find(url => severalUrls.test(url))
  if (joined !== undefined)
    throw new Fault('input/invalid', `"${joined}" looks like a list, or a part of one`, {
      hint: 'Name each path on its own, without commas between them. Write %2C for such a comma in a URL.',
    })
  const named: Purge = { urls, prefixes, tags, all }
  requirePurge(named)
  return named
}

/** Removes cached responses of a site's origins from all edges. Faults: input/invalid, access/denied, net/*. */
export async function purgeSite(request: PurgeRequest): Promise<Purged> {
  const named = requireNamed(request)
  const name = await siteOf(request)
  const { edges } = request.network
  await using chain = await openChainOf(request, edges)
  const key = await createPurgeKey(chain, await chain.openWallet(), name, Date.now() + ownKeyMs)
  const channel = await PrivateEdges.open(chain)
  // The first edge to prove its key is alive, and probably the nearest.
  const first = await Promise.any(edges.map(edge => channel.prove(edge).then(() => edge))).catch(
    () => undefined,
  )
  const ordered = edges.toSorted((a, b) => Number(b === first) - Number(a === first))
  const beganAt = performance.now()
  const result = await purgeCache(
    ordered.map(edge => channel.encrypted(edge)),
    { name, key },
    named,
  )
  const ms = Math.round(performance.now() - beganAt)
  const { confirmed, unconfirmed } = result
  const live = [...confirmed, ...unconfirmed]
  const offline = edges.map(({ address }) => address).filter(address => !live.includes(address))
  return { name, ...result, offline, ms }
}

/** Makes a key with which an application purges a site. Faults: input/invalid, access/denied. */
export async function makePurgeKey(request: SiteRequest & { readonly days: number }): Promise<PurgeKey> {
  const { days } = request
  if (!(days >= 1 && days <= purgeKeyDaysMax))
    throw new Fault('input/invalid', `days must be from 1 to ${purgeKeyDaysMax}, not ${days}`)
  const name = await siteOf(request)
  return withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, 'purge', name)
    const untilAt = Date.now() + days * 86_400_000
    const key = await createPurgeKey(chain, wallet, name, untilAt)
    const url = `https://${name}.${chain.addresses.suffix}/.well-known/inxt/purge/${name}`
    return { name, key, url, untilAt }
  })
}

/** Revokes all purge keys of a site within ten seconds. Faults: access/denied, wallet/*, chain/*. */
export async function revokePurgeKeys(request: SiteRequest): Promise<{ name: string; generation: number }> {
  const name = await siteOf(request)
  return withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, 'manage', name)
    const { generation, call } = await nextGeneration(chain, name, purgeGenerationKey)
    await sendWithConsent(request, wallet, `revoke all purge keys of ${name}`, call)
    return { name, generation }
  })
}
