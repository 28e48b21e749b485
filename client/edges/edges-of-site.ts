// The edges that may read the private data of a site, nearest first.
//
// Their keys come from the registry, the owner's signed list, and the zone whose hash is on chain, so no edge can
// make itself a recipient. Which of them are near, and in the countries of `_edges`, is known from the edges.

import { isIPv4 } from 'node:net'
import type { RegisteredEdge } from '../../base/api/edge.ts'
import { edgeApi } from '../../base/api/edge.ts'
import { isEdgeFailure } from '../../base/api/response.ts'
import { mayBeNamed } from '../../base/api/selection-reasons.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { zoneSettings } from '../../config/zone-settings.ts'
import { parseCid } from '../../content/dag/cid.ts'
import {
  addressesFileName,
  type PublishedFiles,
  validatePublication,
  zoneFileName,
} from '../../resolver/dnssec/validate-publication.ts'
import { openValidated } from '../../resolver/owner-zones/zone-entry.ts'
import { admittedByZone, type EdgeAddress } from '../../resolver/zone/admitted-edges.ts'
import { canHaveAddresses } from '../../resolver/zone/domain-zone.ts'
import { replacedFileName } from '../domains/replaced-records.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { trustedKeys } from '../trust/require-trust.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askInTurn } from './ask-in-turn.ts'
import { listEdges } from './registry-from-edges.ts'

export interface AdmittedEdges {
  readonly edges: readonly RegisteredEdge[]
  /** The keys of all admitted edges. Another edge may have taken over the address of one. */
  readonly keys: readonly string[]
  /** Whether every edge of the network is admitted. */
  readonly isOpen: boolean
}

const timeoutMs = 5000
const sparesMax = 2

/**
 * `zone` is the CID of the owner's zone, undefined without one; `live` are edges to ask. Faults: net/unreachable,
 * content/*, chain/*, config/invalid for a zone that no edge serves.
 */
export async function admittedEdges(
  chain: OpenChain,
  live: readonly NetworkEdge[],
  name: string,
  zone: string | undefined,
): Promise<AdmittedEdges> {
  const host = `${name}.${chain.addresses.suffix}`
  const [all, named, isAdmitted] = await Promise.all([
    listEdges(chain),
    edgesInDns(live, host),
    readAdmission(chain, live, name, zone),
  ])
  const admitted = all.filter(edge => isAdmitted === undefined || isAdmitted(edge))
  // DNS names no edge for a name that has no site yet.
  const nearest = named.length > 0 ? named : live.map(({ address }) => address)
  const found = nearest.flatMap(
    address => admitted.find(({ addresses }) => addresses.includes(address)) ?? [],
  )
  // The edges that a command knows may all be others.
  const edges = found.length > 0 ? found : admitted.slice(0, 1 + sparesMax)
  if (edges.length === 0)
    throw new Fault('net/unreachable', `none of the edges that may serve ${name} answers`)
  return { edges, keys: admitted.map(({ peerKey }) => peerKey), isOpen: isAdmitted === undefined }
}

/** Reads the trusted edges, and the zone with the CID `zone`. Returns undefined if all edges are admitted. */
export async function readAdmission(
  chain: OpenChain,
  live: readonly NetworkEdge[],
  name: string,
  zone: string | undefined,
): Promise<ReturnType<typeof admissionOf>> {
  const [trusted, files] = await Promise.all([
    trustedKeys(chain, live, name),
    zone === undefined ? undefined : readZoneFiles(live, zone),
  ])
  const isInZone = files && admissionOf(files, name, `${name}.${chain.addresses.suffix}`)
  if (trusted === undefined) return isInZone
  return edge => trusted.includes(edge.peerKey ?? '') && (isInZone?.(edge) ?? true)
}

/** Returns undefined if the owner's zone admits all edges. Fault config/invalid for a zone that is not served. */
export function admissionOf(
  files: PublishedFiles,
  name: string,
  host: string,
): ((edge: Pick<RegisteredEdge, 'addresses'> & Pick<EdgeAddress, 'peerKey'>) => boolean) | undefined {
  const result = validatePublication(files, Math.floor(Date.now() / 1000))
  if ('refusal' in result)
    throw new Fault('config/invalid', `the zone of ${name} is not served: ${result.why}`)
  const zone = openValidated(result.zone, files, name)
  if (!result.zone.isSigned && canHaveAddresses(zone, zone.apex)) return undefined
  const isAdmitted = admittedByZone(zone, host)
  return (
    isAdmitted && (({ addresses, peerKey }) => isAdmitted({ address: addresses.find(isIPv4) ?? '', peerKey }))
  )
}

export async function readZoneFiles(
  live: readonly EdgeEndpoint[],
  root: string,
): Promise<PublishedFiles & { readonly replaced: Uint8Array | undefined }> {
  using blocks = readBlocksFrom(live)
  const read = (path: string): Promise<Uint8Array | undefined> =>
    readSiteFile(blocks.get, parseCid(root), path, zoneSettings['zones.bytesMax'].default)
  const zone = await read(zoneFileName)
  if (zone === undefined) throw new Fault('content/unsupported', `${root} has no file "${zoneFileName}"`)
  return { zone, addresses: await read(addressesFileName), replaced: await read(replacedFileName) }
}

/** The addresses in a DNS answer for a site, then some that other clients get: the only one may just have died. */
export async function edgesInDns(live: readonly NetworkEdge[], host: string): Promise<readonly string[]> {
  try {
    const call = { query: { name: host }, timeoutMs }
    const { addresses, candidates } = await askInTurn(live, edge => callEdge(edge, edgeApi.why, call))
    const others = addresses.length === 0 ? [] : candidates.filter(one => !one.isChosen && mayBeNamed(one))
    return [...addresses, ...others.slice(0, sparesMax).map(({ address }) => address)]
  } catch (error) {
    if (isFault(error, 'name/invalid') || isEdgeFailure(error)) return []
    throw error
  }
}
