// Shows and replaces the trusted edges of a site of an open network.

import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readRights } from '../access/rights.ts'
import { findingText, inheritedFinding } from '../edges/dwindling-edges.ts'
import { countedEdges } from '../edges/registry-from-edges.ts'
import { labelOf } from '../operations/signed-request.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { chooseEdges, type TrustChoice } from './choose-edges.ts'
import { requireSignersKept } from './keep-signers.ts'
import { DisputedTrustFault, readTrust } from './read-trust.ts'
import { requireChooser } from './require-trust.ts'
import { storeTrust } from './store-trust.ts'

export interface TrustedEdgesRequest extends SiteRequest, Pick<TrustChoice, 'edges'> {}

export interface TrustedEdges {
  readonly name: string
  /** Whether the owner has signed a list. A static site needs none. */
  readonly hasList: boolean
  /** The registered edges, and the trusted ones that have left, which have no address. */
  readonly edges: readonly {
    readonly key: string
    readonly address?: string | undefined
    readonly operator?: string | undefined
    readonly isTrusted: boolean
  }[]
}

/**
 * Returns the trusted edges of a site. With `edges`, replaces them first. Faults: input/invalid, access/denied,
 * edge/failed, net/unreachable, name/*, chain/*.
 */
export async function trustedEdges(request: TrustedEdgesRequest): Promise<TrustedEdges> {
  const { onWarning } = request
  const name = await labelOf(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  if (isPrivateNetwork(chain.addresses))
    throw new Fault('input/invalid', 'a private network trusts all its servers')
  if ((await readRights(chain, name)).isFree)
    throw new Fault('input/invalid', `the name ${name} is not registered`, {
      hint: 'For a new site, add --edges to `inxt publish`.',
    })
  const before = await readTrust(chain, request.network.edges, name).catch(error => {
    // A new list ends a disagreement of the edges.
    if (request.edges === undefined || !(error instanceof DisputedTrustFault)) throw error
    return error.replaced
  })
  let keys = before?.keys ?? []
  if (request.edges !== undefined) {
    await requireChooser(chain, name)
    keys = await chooseEdges(chain, name, request)
    if (before !== undefined) await requireSignersKept(chain, name, keys)
    const silent = await storeTrust(chain, name, keys, before)
    if (silent.length > 0) onWarning?.(`The list is not confirmed by ${listed(silent)} yet.`)
    if (before !== undefined && (before.at === undefined || before.keys.some(key => !keys.includes(key))))
      onWarning?.(
        `Edges that ${name} no longer trusts keep what they have received. Renew its secrets and passwords, and the ` +
          'keys of its signed domains.',
      )
  } else if (before !== undefined && before.at === undefined)
    onWarning?.(findingText(inheritedFinding(name, keys.length)))
  const registered = (await countedEdges(chain)).map(({ peerKey: key, addresses, owner }) => ({
    key,
    address: addresses[0],
    operator: owner,
    isTrusted: keys.includes(key),
  }))
  const gone = keys.filter(key => !registered.some(edge => edge.key === key))
  return {
    name,
    hasList: request.edges !== undefined || before?.at !== undefined,
    edges: [...registered, ...gone.map(key => ({ key, isTrusted: true }))],
  }
}
