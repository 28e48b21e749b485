// What the pipeline knows about one request. Each step adds to it and passes it on.
//
// The object is copied, never changed, so no step sees effects of a later one. A step reads values of earlier steps
// with `required`, which fails loudly if the order of the steps is wrong.

import { assert } from '../base/fault.ts'
import type { Step } from '../base/pipeline.ts'
import type { Resolved, Site } from './dependencies.ts'
import type { Authority } from './semantics/host-and-port.ts'
import type { Answer, IngressRequest, Representation } from './semantics/message.ts'
import type { Target } from './semantics/request-target.ts'
import type { RequestedAddress } from './sites/redirects.ts'
import type { SiteRules } from './sites/rule-files.ts'
import type { SiteFile } from './sites/site-file.ts'

export interface RequestContext {
  readonly request: IngressRequest
  /** Set by `validateRequest`. */
  readonly target?: Target
  readonly authority?: Authority
  /** Set by `previewLinks`: host label of the version to serve at the host of its branch. */
  readonly pinnedLabel?: string | undefined
  /** Set by `findSite`. */
  readonly site?: Site | undefined
  /** Set by `versionHosts` at the host of a preview or an earlier version. */
  readonly isVersionHost?: boolean | undefined
  /** Set by `earlierFiles` for a version that may not run: the request reaches neither functions nor origins. */
  readonly isInert?: boolean | undefined
  /** Set by `rulesAndSecurityHeaders`. */
  readonly rules?: SiteRules | undefined
  /** Set by a password rule: the value of the Authorization field, which it has checked and removed. */
  readonly password?: string | undefined
  /** Ids of the rules with a password or forward auth that the request has passed. */
  readonly logins?: readonly string[] | undefined
  /** Set by `siteRules`: the cookies of password forms, which it has removed. */
  readonly passwordCookies?: string | undefined
  /** Ids of the rules for which one of these cookies is valid. */
  readonly sessions?: readonly string[] | undefined
  /** Whether a sign-in service decides about the request. */
  readonly hasAuthService?: boolean | undefined
  /** Set by `fileOrRedirect`. */
  readonly file?: SiteFile | undefined
  /** Set by `chooseCompression`. A compressed representation has its bytes in `variant`. */
  readonly representation?: Representation | undefined
  readonly variant?: Uint8Array | undefined
  /** Set by `proxyCache` if other visitors are likely to get the same response. */
  readonly isShared?: boolean | undefined
  /** Set by `proxyCache` if a copy from before this time may be outdated. */
  readonly changedAt?: number | undefined
}

/** The result has every property. V8 copies it quickly, while each added property would enlarge the copy again. */
export function contextOf(request: IngressRequest, target: Target, authority: Authority): RequestContext {
  return {
    request,
    target,
    authority,
    site: undefined,
    isVersionHost: undefined,
    isInert: undefined,
    rules: undefined,
    password: undefined,
    logins: undefined,
    hasAuthService: undefined,
    file: undefined,
    representation: undefined,
    variant: undefined,
    isShared: undefined,
    changedAt: undefined,
  }
}

/** The requested URL, for the rules of the site. */
export function requestedAddress(context: RequestContext): RequestedAddress {
  const { segments, directory, query, text, unfit } = required(context, 'target')
  const scheme = context.request.secure ? 'https' : 'http'
  return { segments, directory, query, text, unfit, host: required(context, 'authority').host, scheme }
}

export type ResolveFile = (context: RequestContext, path: string) => Resolved | Promise<Resolved>
export type IngressStep = Step<RequestContext, Answer>

export function required<Key extends keyof RequestContext>(
  context: RequestContext,
  key: Key,
): NonNullable<RequestContext[Key]> {
  const value = context[key]
  if (value === undefined) assert(false, `the step that finds '${key}' comes earlier in the list`)
  return value as NonNullable<RequestContext[Key]>
}
