// Finds the site of a host name, or answers with a page that explains why there is none.
//
// The look-up is synchronous, in a snapshot of the registry: scanners ask for many unknown names, which must not cause
// network traffic. It waits only just after a publication, until the edge knows whether it can fetch the new version.

import { Fault } from '../../base/fault.ts'
import { unpaidText } from '../../base/text/unpaid-text.ts'
import type { Sites } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type ResolveFile, required } from '../request-context.ts'
import type { IngressResponse } from '../semantics/message.ts'
import { resolveHost } from '../sites/host-names.ts'
import type { SiteVersions } from '../sites/site-versions.ts'
import { faultPage } from './handle-faults.ts'

export function findSite(sites: Sites, suffixes: readonly string[]): IngressStep {
  const bound = (host: string) => sites.labelOfDomain?.(host)
  const step: IngressStep = (context, next) => {
    const { host } = required(context, 'authority')
    const target = resolveHost(host, suffixes, bound)
    if (target.kind === 'foreign') return misdirected(host)
    if (target.kind === 'unknown') return notRegistered(host)
    const { label } = target
    const pending = sites.pending?.(label)
    if (pending !== undefined) return pending.then(() => step(context, next))
    const found = sites.find(label)
    if ((found === 'unknown' || found === 'empty') && sites.isStale?.()) return notKnown(host)
    if (found === 'unknown') return notRegistered(host, label)
    if (found === 'empty') return notPublished(host, label)
    if (found === 'unpaid') return notPaid(host, label, sites.unpaidCause?.(label))
    if (found === 'denied')
      return faultPage(new Fault('content/denied', `${host} is on the deny list of this edge`))
    const { root, sequence } = found
    const { segments } = required(context, 'target')
    if (sites.refusesPath?.(label, root, segments) || sites.refusesHost?.(label, host, segments))
      return faultPage(new Fault('content/denied', `/${segments.join('/')} is on the deny list of this edge`))
    return next({ ...context, site: { label, root, sequence } })
  }
  return step
}

/** A rewrite or a clean URL may lead from an allowed path to a refused file. Fault content/denied. */
export function allowedFiles(sites: Sites, versions: SiteVersions): ResolveFile {
  return (context, path) => {
    const site = required(context, 'site')
    if (sites.refusesPath?.(site.label, context.request.filesOf?.root ?? site.root, [path]))
      throw new Fault('content/denied', `/${path} is on the deny list of this edge`)
    return versions.resolve(context.rules?.filesRoot ?? site.root, path, context.request)
  }
}

function misdirected(host: string): IngressResponse {
  return errorPage({
    status: 421,
    title: 'This edge does not serve that name',
    what: `The request was for ${host}.`,
    meaning: 'The name does not end in a suffix of this network and is not bound to one of its sites.',
    hint: 'Check the name. Its owner may have to bind the domain to a site first.',
  })
}

function notRegistered(host: string, label?: string): IngressResponse {
  return errorPage({
    status: 404,
    title: 'This name has no site yet',
    what: `The request was for ${host}.`,
    meaning: 'That name is not registered.',
    hint: label === undefined ? 'Check the spelling.' : `To register it: inxt publish <folder> ${label}`,
  })
}

function notKnown(host: string): IngressResponse {
  return errorPage({
    status: 503,
    title: 'This edge cannot look up that name',
    what: `The request was for ${host}.`,
    meaning: 'The edge cannot read the registry at the moment, and the site may be new.',
    hint: 'Check the spelling, or try again in a few seconds.',
  })
}

function notPublished(host: string, label: string): IngressResponse {
  const page = {
    status: 404,
    title: 'This site is offline',
    what: `The request was for ${host}.`,
    meaning: 'Its owner has taken it offline, or has not published it yet.',
    hint: `If you own it: inxt publish <folder> ${label}`,
  }
  return errorPage(page, [['X-Inxt-Error', 'content/missing']])
}

function notPaid(host: string, label: string, cause: string | undefined): IngressResponse {
  const { reason, command } = unpaidText(cause, label)
  return errorPage({
    status: 402,
    title: 'This site is not paid for',
    what: `The request was for ${host}.`,
    meaning: `This edge is paid from the account of the site's owner, but ${reason}.`,
    hint: `If you own the site: ${command}`,
  })
}
