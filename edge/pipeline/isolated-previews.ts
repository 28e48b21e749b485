// Keeps the preview of a key that may publish only previews away from the secrets and the data of the live site.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Sites } from '../dependencies.ts'
import type { OriginPull } from '../proxy/origin-pull.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { isNamed, withChanges } from '../semantics/message.ts'
import { originFailed } from './forward-to-origin.ts'

/** Skips the preview's `_proxy.json`, whose rules name live secrets, and withholds the password of the live site. */
export function isolateAccess(access: IngressStep, sites: Sites): IngressStep {
  return (context, next) => {
    if (!context.site?.isPreview) return access(context, next)
    return andThen(isIsolated(sites, context), is => {
      if (!is) return access(context, next)
      const { request, password } = context
      const fields = request.fields.filter(
        ([name]) => password === undefined || !isNamed(name, 'authorization'),
      )
      const rules = { ...required(context, 'rules'), proxy: undefined }
      return next({ ...context, rules, request: withChanges(request, { fields }) })
    })
  }
}

/** Applications, tunnels and other origins have live data, and a site has one cache for all its versions. */
export function isolateOrigins(pull: OriginPull, sites: Sites): OriginPull {
  const what = 'this preview cannot reach an origin, because its key may publish only previews'
  return (context, target) => {
    if (!context.site?.isPreview) return pull(context, target)
    return andThen(isIsolated(sites, context), is =>
      is ? originFailed({ failure: 'refused', what }) : pull(context, target),
    )
  }
}

function isIsolated(sites: Sites, context: RequestContext): boolean | Promise<boolean> {
  const { label, root } = context.request.filesOf ?? required(context, 'site')
  return sites.isIsolated?.(label, root) ?? false
}
