// The pages that a gateway answers itself: its start page, redirects from paths to hosts, and why a name has no site.

import { domainToASCII } from 'node:url'
import type { Fault } from '../../base/fault.ts'
import { parseContentPath } from '../../content/ipfs/content-path.ts'
import { errorPage } from '../../edge/error-page.ts'
import { redirectToHost } from '../../edge/gateway/cid-subdomains.ts'
import { hostOfName } from '../../edge/gateway/name-hosts.ts'
import { faultPage } from '../../edge/pipeline/handle-faults.ts'
import { type RequestContext, required } from '../../edge/request-context.ts'
import type { IngressResponse } from '../../edge/semantics/message.ts'

/** Answers at the domain itself, where no content is shown because all sites would share one origin. */
export function homepage(context: RequestContext, domain: string): IngressResponse {
  const { segments, directory } = required(context, 'target')
  const host = segments[0] === 'ipns' ? hostIn(segments[1] ?? '', domain) : undefined
  if (host !== undefined) return redirectToHost(context, host, segments.slice(2), directory)
  return errorPage({
    status: segments.length === 0 ? 200 : 404,
    title: segments.length === 0 ? `${domain} is a gateway for ENS and IPFS` : 'There is no page here',
    what: 'You opened the address of the gateway itself.',
    meaning: `Each site has a host of its own, such as name.eth.${domain}.`,
    hint: 'Open such a host, /ipfs/<cid>, or /ipns/ with an IPNS key or a domain of at most 63 characters.',
  })
}

function hostIn(text: string, domain: string): string | undefined {
  try {
    const content = parseContentPath(`/ipns/${text}`)
    const name = content.kind === 'ipns' ? domainToASCII(content.name) : ''
    return /^[\w.-]+$/.test(name) ? hostOfName(name, domain) : undefined
  } catch {
    return undefined
  }
}

export function notAllowed(name: string): IngressResponse {
  return errorPage({
    status: 403,
    title: 'This gateway does not serve that name',
    what: `The request was for ${name}.`,
    meaning: 'The gateway serves only the sites that its operator has listed.',
    hint: 'Check the spelling, or use another gateway.',
  })
}

export function tooManyNames(): IngressResponse {
  const text = {
    status: 429,
    title: 'Too many requests',
    what: 'Your address has asked for too many different names.',
    meaning: 'Each new name costs the gateway a look-up.',
    hint: 'Try again in a few seconds.',
  }
  return errorPage(text, [['Retry-After', '5']])
}

export function noSite(fault: Fault, isAbsent: boolean): IngressResponse {
  const [what, meaning, hint] = fault.responseLines()
  if (isAbsent) return errorPage({ status: 404, title: 'This name has no site', what, meaning, hint })
  if (fault.code !== 'content/unsupported') return faultPage(fault)
  return errorPage({
    status: 501,
    title: 'This site is not in IPFS',
    what,
    meaning: 'The gateway serves files and folders of IPFS, and the name points to something else.',
    hint: 'Use a gateway of the network that has the site, such as Swarm or Arweave.',
  })
}
