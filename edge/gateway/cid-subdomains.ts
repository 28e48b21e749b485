// Serves web pages of a CID under its own host `<cid>.ipfs.<suffix>`, so that no two sites share a browser origin.
//
// Storage, service workers and permissions are separated by origin (IPFS "Subdomain Gateway" specification). Requests
// for a page under `/ipfs/<cid>/` are redirected there. Each CID has one label, base32 or (if that is too long) base36,
// because two labels would be two origins. Cookies are separated less well: a script can set one for `ipfs.<suffix>`
// unless the suffix is on the Public Suffix List. The request then takes the steps of every
// site, but responses never expire.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { formatAuthority } from '../semantics/host-and-port.ts'
import { memoized } from '../semantics/memoized.ts'
import { emptyResponse, type Field, type IngressResponse } from '../semantics/message.ts'
import { formatPath } from '../semantics/request-target.ts'
import { canonicalCid, labelOf } from './cid-host-names.ts'
import { type GatewayOptions, immutableForever } from './dags.ts'
import { cidTooLong, invalidCid } from './errors.ts'

const namespace = 'ipfs'
const endOf = memoized(suffix => `.${namespace}.${suffix}`)

/** The label before `.ipfs.<suffix>`; undefined for other hosts. */
export function labelIn(
  host: string,
  suffixes: readonly string[],
): { label: string; suffix: string } | undefined {
  for (const suffix of suffixes) {
    const end = endOf(suffix)
    if (host.endsWith(end)) return { label: host.slice(0, -end.length), suffix }
  }
  return undefined
}

/** Handles hosts that contain a CID; other hosts go to `named`, the step that finds a site by name. */
export function cidHosts(
  { isServed, denied }: GatewayOptions,
  suffixes: readonly string[],
  named: IngressStep,
): IngressStep {
  return (context, next) => {
    const found = isServed && labelIn(required(context, 'authority').host, suffixes)
    if (found === undefined) return named(context, next)
    const root = canonicalCid(found.label)
    if (root === undefined) return invalidLabel()
    const label = labelOf(root)
    const { segments, directory } = required(context, 'target')
    if (label === undefined) return cidTooLong()
    if (label !== found.label)
      return redirectToHost(context, `${label}.${namespace}.${found.suffix}`, segments, directory)
    const why = denied?.(root)
    if (why !== undefined) return deniedPage(why)
    const serve = () => andThen(next({ ...context, site: { label, root, sequence: 0 } }), withImmutable)
    return andThen(isServed!(root), isOurs => (isOurs ? serve() : notServed()))
  }
}

/** Redirects `/ipfs/<cid>/path` to the same path under the host of the CID. */
export function redirectToCidHost(context: RequestContext, root: string, suffix: string): IngressResponse {
  const label = labelOf(root)
  if (label === undefined) return cidTooLong()
  const { segments, directory } = required(context, 'target')
  return redirectToHost(context, `${label}.${namespace}.${suffix}`, segments.slice(2), directory)
}

/** Handles `/ipfs/?uri=ipfs://<cid>/path`, the target of browsers that registered this gateway for `ipfs:` URLs. */
export function redirectIpfsUri(query: string): IngressResponse {
  const uri = new URLSearchParams(query).get('uri') ?? ''
  const match = /^ipfs:\/\/(\w+)((?:[/?][\x21-\x7e]*)?)$/.exec(uri)
  const isOne = match !== null && canonicalCid(match[1]!) !== undefined && !match[2]!.includes('\\')
  return isOne ? emptyResponse(301, [['Location', `/${namespace}/${match[1]}${match[2]}`]]) : invalidCid()
}

export function redirectToHost(
  context: RequestContext,
  host: string,
  segments: readonly string[],
  directory: boolean,
): IngressResponse {
  const { port } = required(context, 'authority')
  const scheme = context.request.secure ? 'https' : 'http'
  const path = formatPath(segments, directory) + required(context, 'target').query
  const fields: Field[] = [['Location', `${scheme}://${formatAuthority({ host, port })}${path}`]]
  return emptyResponse(301, [...fields, ['Vary', 'Accept']])
}

const byName = /^(?:cache-control|x-inxt-site)$/i

/** Replaces revalidation by `immutable`, because content under a CID never changes. */
function withImmutable(response: IngressResponse): IngressResponse {
  const own: Field[] = [['Origin-Agent-Cluster', '?1']]
  const isFixed = response.status === 200 || response.status === 206 || response.status === 304
  if (!isFixed) return { ...response, fields: [...response.fields, ...own] }
  const kept = response.fields.filter(([name]) => !byName.test(name))
  return {
    ...response,
    fields: [...kept, ...own, ['Cache-Control', immutableForever]],
    representation: undefined,
  }
}

function invalidLabel(): IngressResponse {
  return errorPage({
    status: 400,
    title: 'That host name contains no CID',
    what: 'The label before “.ipfs” must be a content identifier (CID).',
    meaning:
      'It is not a valid CID, or a version 0 CID, which is case-sensitive and cannot be part of a host name.',
    hint: 'Open /ipfs/<cid>/ at the address of the edge, which redirects to the right host name.',
  })
}

function notServed(): IngressResponse {
  return errorPage({
    status: 404,
    title: 'This edge does not serve that content',
    what: 'It is not among the sites that are served here.',
    meaning: 'An edge serves the named sites of its network, and a gateway what its operator allows.',
    hint: 'Open the site by its name, or use a public IPFS gateway.',
  })
}

function deniedPage(why: 'gone' | 'legal'): IngressResponse {
  return errorPage({
    status: why === 'legal' ? 451 : 410,
    title: 'This edge does not serve that content',
    what: 'It is on the deny list of this edge.',
    meaning: why === 'legal' ? 'It is blocked for legal reasons.' : 'The operator has blocked it.',
    hint: 'Ask the operator of the edge for the reason.',
  })
}
