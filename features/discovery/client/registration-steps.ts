// The steps that a registration and a tunnel through edges share.

import { withoutFault } from '../../../base/fault.ts'
import { checkText, isHttp, parseCheck } from '../../../base/health-checks/check-definition.ts'
import { poll } from '../../../base/io/poll.ts'
import type { Network, NetworkEdge } from '../../../client/network/network-profile.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { refuseEmpty } from '../../../client/operations/optional-lists.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { encodeText } from '../../../overlay/records/dns-sd-registration.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { originType, type ServiceEntry } from '../api.ts'
import { domainBelow } from '../service/instance.ts'
import { refusePrivateIfOpen } from '../service/refuse-private.ts'
import { type NearestEdge, readServices, type ServicesQuery } from './edge-requests.ts'
import { scriptPrefix } from './keep-registered.ts'
import { openRegistrar } from './registered-services.ts'
import { type Registrar, readerQuery, type ServiceKind } from './registrar.ts'

export interface OfferRequest extends SignedRequest {
  readonly name: string
  /** A site, or a name below it such as `lab.mysite`. */
  readonly under: string
  /** Such as `http` or `_http._tcp`. */
  readonly type: string
  readonly port: number
  /** Texts for clients, such as `path=/docs`. */
  readonly tags?: readonly string[]
  readonly subtypes?: readonly string[]
  /** The share of the clients among equally near machines. The default is 1. */
  readonly weight?: number
  /** Networks whose clients can discover the service; all if omitted. An empty list is rejected. */
  readonly allow?: readonly string[] | undefined
  /** Such as `tcp`, `https:/health status=200` or `none`. `script:COMMAND` runs in a shell of this machine. */
  readonly check?: string | undefined
  /** Time after which the registration expires unless renewed. */
  readonly leaseMs?: number | undefined
  /** Register the service without sending it clients yet. */
  readonly maintenance?: boolean
}

/** Timeout for a new service to propagate to every edge, which usually takes under a second. */
const spreadMs = 10_000

export interface Opened {
  readonly network: Network
  readonly edges: readonly NetworkEdge[]
  readonly registrar: Registrar
  readonly domain: string
  readonly nearest: NearestEdge
  /** Returns the parameters with which edges list private services too. */
  readonly query: () => Promise<ServicesQuery>
}

export async function openFor(request: Omit<OfferRequest, 'port'>): Promise<Opened> {
  const { network, allow } = request
  refuseEmpty('allow', allow, 'all clients')
  const domain = domainBelow(request.under, network.suffix)
  if (allow !== undefined) refusePrivateIfOpen(isPrivateNetwork(await addressesOf(network)), network.edges)
  return { ...(await openRegistrar(request)), network, query: () => readerQuery(network.suffix, domain) }
}

/** Returns the canonical form of the value of --check. Fault input/invalid. */
export function checkOf(text: string): string {
  if (text === 'none' || text.startsWith(scriptPrefix)) return text
  const check = parseCheck(text)
  return checkText(isHttp(check) ? { path: '/', ...check } : check)
}

/** A single address is a network too. */
export function networkOf(text: string): string {
  return text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`
}

/** Returns the fields of a registration that do not depend on its address. */
export function describedBy({
  name,
  weight = 1,
  subtypes = [],
  tags = [],
  allow = [],
}: Omit<OfferRequest, 'port'>) {
  return {
    name,
    weight,
    subtypes: subtypes.map(text => (text.startsWith('_') ? text : `_${text}`)),
    text: encodeText(tags.map(text => Buffer.from(text, 'utf8'))),
    allow: allow.map(networkOf),
  }
}

interface Seen {
  readonly edge: NetworkEdge
  readonly entry: ServiceEntry
}

/** The edges that know the service, after a wait for those that answer. */
export async function awaitEdges(
  edges: readonly NetworkEdge[],
  { domain, type }: ServiceKind,
  name: string,
  isAnswered: boolean,
  reader: Opened['query'],
): Promise<readonly Seen[]> {
  const query = { ...(await reader()), ...(!isAnswered && { state: 'any' }) }
  const ask = async (edge: NetworkEdge): Promise<Seen[]> => {
    const seen = await poll({ withinMs: spreadMs, pauseMs: 50 }, async () => {
      const answer = await readServices(edge, domain, query).catch(withoutFault)
      if (answer === undefined) return []
      const entry = answer.services.find(
        one => one.type === type && one.name === name && one.domain === domain,
      )
      return entry && [{ edge, entry }]
    })
    return seen ?? []
  }
  return (await Promise.all(edges.map(ask))).flat()
}

/** Returns the address that a person opens, or enters in a program. */
export function addressOf(
  { type, host, port, name, domain }: Pick<ServiceEntry, 'type' | 'host' | 'port' | 'name' | 'domain'>,
  { suffix }: Pick<Network, 'suffix'>,
): string {
  if (host === null) return `${name}.${type}.${domain}.${suffix}`
  if (type === originType) return `tunnel:${host.slice(0, -suffix.length - 1).replace(/\.[^.]+$/, '')}`
  const scheme = { '_http._tcp': 'http', '_https._tcp': 'https' }[type]
  if (scheme === undefined) return `${host} port ${port}`
  return new URL(`${scheme}://${host}:${port}/`).href
}
