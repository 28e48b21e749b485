// Finds the file of the site that answers a URL: rules, clean URLs, index files, and the site's own error pages.
//
// Redirects are revalidated like everything under a name: the next version of a site may have a file where this one has
// a rule, and a cached 301 would hide it.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Resolved, Sites } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import type { OriginPull } from '../proxy/origin-pull.ts'
import {
  type IngressStep,
  type RequestContext,
  type ResolveFile,
  requestedAddress,
  required,
} from '../request-context.ts'
import { detachedString } from '../semantics/detached-string.ts'
import { emptyResponse, fieldValue, type IngressResponse } from '../semantics/message.ts'
import type { Target } from '../semantics/request-target.ts'
import { isHashedCode, revalidate } from '../sites/file-cache-control.ts'
import { isPageForAsset, locate } from '../sites/find-file.ts'
import { SiteFile } from '../sites/site-file.ts'
import type { SiteVersions } from '../sites/site-versions.ts'
import type { SecurityFields } from './rules-and-security-headers.ts'
import { unfitPath } from './validate-request.ts'

export function fileOrRedirect(
  sites: Sites,
  versions: SiteVersions,
  resolveFile: ResolveFile,
  securityFieldsOf: SecurityFields,
  pull: OriginPull,
): IngressStep {
  return (context, next) => {
    const { request } = context
    const rules = required(context, 'rules')
    const named = required(context, 'site')
    const site = rules.filesRoot === undefined ? named : { ...named, root: rules.filesRoot }
    const address = addressOf(context)
    const known = versions.file(site, address)
    if (known !== undefined) return next({ ...context, file: known })
    const requested = requestedAddress(context)
    const version = versions.versionOf(site)
    let earlierRoot: string | undefined
    const resolve = (path: string) =>
      andThen(resolveFile(context, path), found => {
        if (found.kind !== 'missing' || named.isPreview || !isHashedCode(path.split('/'))) return found
        const code = sites.earlierCode?.(named.label, request.filesOf?.root ?? named.root)
        if (code === undefined) return found
        return resolveEarlier(versions, code, path, request).then(earlier => {
          if (earlier !== undefined) earlierRoot = code.root
          return earlier ?? found
        })
      })
    const isNavigation =
      fieldValue(request.fields, 'accept')?.includes('text/html') === true &&
      !isHashedCode(requested.segments)
    // A sign-in service has rules of its own, and may guard "/admin/" but not "/admin".
    const hasDefaultStyle = context.hasAuthService
    return andThen(locate({ rules, resolve, hasDefaultStyle, isNavigation }, requested), located => {
      if (located.kind === 'origin')
        return context.isInert ? missing(404, required(context, 'target')) : pull(context, located)
      if (located.kind === 'unfit') return unfitPath(located.why)
      if (located.kind === 'missing') return missing(located.status, required(context, 'target'))
      if (located.kind === 'redirect')
        return emptyResponse(located.status, [
          ['Location', located.location],
          ['Cache-Control', revalidate],
        ])
      // Anybody can invent any number of paths that lead to an error page. Earlier code expires.
      const isKept = located.file.status === 200 && !earlierRoot && !isPageForAsset(requested, located.file)
      const file = new SiteFile(located.file, {
        site: { ...site, root: earlierRoot ?? site.root, label: detachedString(site.label) },
        segments: requested.segments,
        changes: rules.headers.find(requested),
        securityFields: securityFieldsOf(request),
      })
      if (isKept) versions.keep(file, address, version)
      return next({ ...context, file })
    })
  }
}

/** Earlier code that cannot be fetched counts as missing. */
async function resolveEarlier(
  versions: SiteVersions,
  { root, days }: { readonly root: string; readonly days: readonly number[] },
  path: string,
  request: RequestContext['request'],
): Promise<Resolved | undefined> {
  const lookups = days.map(async day => versions.resolve(root, `${day}/${path}`, request))
  return (await Promise.all(lookups).catch(withoutFault))?.find(({ kind }) => kind === 'file')
}

/** The parts of the URL that the file and its header fields depend on. */
function addressOf(context: RequestContext): string {
  const { target, secure } = context.request
  const { redirects, headers } = required(context, 'rules')
  const host = redirects.isByDomain || headers.isByDomain ? required(context, 'authority').host : ''
  const ignored = redirects.isByQuery ? 0 : required(context, 'target').query.length
  const path = target.slice(0, target.length - ignored)
  // No target has a space.
  if (secure && host === '' && !context.hasAuthService) return path
  return `${context.hasAuthService ? 'default-style ' : ''}${secure ? 'https' : 'http'} ${host} ${path}`
}

const titles = {
  404: 'Page not found',
  410: 'This page is gone',
  451: 'This page may not be shown',
} as const

export function missing(status: keyof typeof titles, { segments, directory }: Target): IngressResponse {
  const path = `/${segments.join('/')}${directory && segments.length > 0 ? '/' : ''}`
  return errorPage({
    status,
    title: titles[status],
    what:
      status === 404
        ? `The site has no page at ${path}.`
        : `The site has a rule for ${path}: status ${status}.`,
    meaning: 'The site is available, but this path is not part of it.',
    hint: 'Check the link, or open the start page of the site.',
  })
}
