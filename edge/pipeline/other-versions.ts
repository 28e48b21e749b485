// Serves the versions of a site that its name does not point to: previews and earlier versions at their own hosts, and
// their hashed code where the site's folder of earlier code lacks it, as it does encrypted files.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { Content, SiteFunctions, Sites } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { labelIn } from '../gateway/cid-subdomains.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import { fieldValue, type IngressResponse } from '../semantics/message.ts'
import { withoutEmptySegments } from '../semantics/request-target.ts'
import { isHashedCode } from '../sites/file-cache-control.ts'
import type { RuleCache } from '../sites/rule-files.ts'
import { restricts } from '../sites/unguarded-rewrites.ts'
import { splitVersionLabel } from '../sites/version-hosts.ts'
import { faultPage } from './handle-faults.ts'

/** Hosts that name a version pass `guard` first. Others go to `otherwise`. */
export function versionHosts(
  sites: Sites,
  suffixes: readonly string[],
  guard: IngressStep,
  otherwise: IngressStep,
): IngressStep {
  const refusal = (context: RequestContext, label: string, root: string): IngressResponse | undefined => {
    const { segments } = required(context, 'target')
    if (!sites.refusesPath?.(label, root, segments)) return undefined
    return faultPage(new Fault('content/denied', `/${segments.join('/')} is on the deny list of this edge`))
  }
  return (context, next) => {
    const own = context.request.filesOf
    if (own !== undefined) {
      const site = {
        label: own.label,
        root: own.filesRoot,
        sequence: 0,
        ...(own.isPreview && { isPreview: true }),
      }
      return refusal(context, own.label, own.root) ?? next({ ...context, site })
    }
    const { host } = required(context, 'authority')
    const label = labelIn(host, suffixes)?.label
    if (label === undefined || splitVersionLabel(label) === undefined) return otherwise(context, next)
    return andThen(sites.findVersion?.(context.pinnedLabel ?? label), site => {
      if (site === undefined) return notKept(host)
      return (
        refusal(context, site.label, site.root) ??
        andThen(guard({ ...context, site, isVersionHost: true }, next), response =>
          context.request.fromEdge ? response : withoutIndexing(response),
        )
      )
    })
  }
}

/** Another version reaches the same origin with the same secrets, so it must not be a way around a newer rule. */
export function currentAccessRules(sites: Sites, ruleCache: RuleCache, access: IngressStep): IngressStep {
  return (context, next) => {
    const { label, root, isPreview } = required(context, 'site')
    const current = sites.find(label)
    // An isolated preview skips its own rules, even if it has the same files as the live version.
    if (typeof current === 'string' || (current.root === root && !isPreview)) return next(context)
    const rules =
      ruleCache.cached(current.root, label) ?? ruleCache.load(current.root, context.request.signal, label)
    const target = withoutEmptySegments(required(context, 'target'))
    // The version's own rules may need the password too, which `access` removes.
    return andThen(rules, rules =>
      access({ ...context, target, rules }, ({ password }) => next({ ...context, password })),
    )
  }
}

/** Search engines would list the site several times. The representation is left out, because it lacks the field. */
function withoutIndexing({ representation: _, ...response }: IngressResponse): IngressResponse {
  return { ...response, fields: [...response.fields, ['X-Robots-Tag', 'noindex']] }
}

export function notKept(host: string): IngressResponse {
  return errorPage({
    status: 404,
    title: 'This version is not served',
    what: `The request was for ${host}.`,
    meaning:
      'The site has no such preview or earlier version, or it has expired, or its publisher was revoked.',
    hint: 'If you own the site, `inxt history` lists the addresses of its versions.',
  })
}

interface EarlierSources {
  readonly sites: Sites
  readonly content: Pick<Content, 'resolve'>
  readonly ruleCache: RuleCache
  readonly functions: Pick<SiteFunctions, 'find'> | undefined
}

/** The request goes to the earlier version, so that its rules apply, but never to its functions or origins. */
export function earlierFiles(sources: EarlierSources): IngressStep {
  const { sites } = sources
  return (context, next) =>
    andThen(next(context), response => {
      if (!mayBeMissing(response)) return response
      const { request } = context
      const site = required(context, 'site')
      const { segments } = required(context, 'target')
      if (site.isPreview || !/^(GET|HEAD)$/.test(request.method) || !isHashedCode(segments)) return response
      const roots = sites.earlierRoots?.(site.label, site.root) ?? []
      if (roots.length === 0) return response
      return findVersion(sources, roots, context).then(root => {
        if (root === undefined || sites.refusesPath?.(site.label, root, segments)) return response
        discard(response.body)
        const answer = next({ ...context, site: { ...site, root }, isInert: true })
        return andThen(answer, earlier => ({ ...earlier, representation: undefined }))
      })
    })
}

/** A single-page application answers every path that it lacks with its page. */
function mayBeMissing({ status, representation, fields }: IngressResponse): boolean {
  if (status !== 200) return status === 404
  return (representation?.mediaType ?? fieldValue(fields, 'content-type') ?? '').startsWith('text/html')
}

/** An earlier version that cannot be fetched counts as one without the file. */
async function findVersion(
  sources: EarlierSources,
  roots: readonly string[],
  context: RequestContext,
): Promise<string | undefined> {
  const path = required(context, 'target').segments.join('/')
  const resolveIn = async (root: string) => {
    const { signal } = context.request
    const { filesRoot = root } = await sources.ruleCache.load(root, signal, required(context, 'site').label)
    return sources.content.resolve(filesRoot, path, signal)
  }
  for (const root of roots) {
    const found = await resolveIn(root).catch(() => undefined)
    if (found?.kind === 'file' && (await isPlainFile(sources, root, context).catch(withoutFault))) return root
  }
  return undefined
}

/** Whether a version can answer without a function. One that may not run also lacks the secrets of its access rules. */
async function isPlainFile(sources: EarlierSources, root: string, context: RequestContext): Promise<boolean> {
  const { sites, ruleCache, functions } = sources
  const site = required(context, 'site')
  if ((await sites.mayRun?.(site.label, root)) === false) {
    if ((await sites.keepsFiles?.(site.label, root)) !== true) return false
    const { proxy } = await ruleCache.load(root, context.request.signal, site.label)
    if (proxy?.error !== undefined || proxy?.file.access.some(restricts)) return false
  }
  const table = await functions?.find({ ...site, root }, context.request)
  const { segments, directory } = required(context, 'target')
  const match = table?.match(segments, directory)
  // A live function that asks for a file has admitted the visitor itself.
  return match === undefined || (match !== 'source' && context.request.filesOf !== undefined)
}
