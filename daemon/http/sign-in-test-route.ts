// Asks a sign-in service once, in the way that an `auth` rule would, before a command stores that rule.
//
// Whoever may add the rule can make edges send this request anyway, so the test gives no new right.

import { standInAddress } from '../../base/pages/own-requests.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { forwardAuth } from '../../edge/pipeline/forward-auth.ts'
import { type OriginPull, pullByName } from '../../edge/proxy/origin-pull.ts'
import { contextOf } from '../../edge/request-context.ts'
import { checkRule } from '../../edge/rules/check-rule.ts'
import { ruleLimits } from '../../edge/rules/site-rule.ts'
import { discard, noBody } from '../../edge/semantics/body.ts'
import { validateHead } from '../../edge/semantics/host-and-port.ts'
import { emptyResponse, type IngressRequest } from '../../edge/semantics/message.ts'
import { parseTarget } from '../../edge/semantics/request-target.ts'
import { serve } from '../../edge/serve-route.ts'
import type { GrantCheck } from '../../services/access/check-grant.ts'
import { ruleApi } from '../../services/rules/api.ts'

export interface SignInTestOptions {
  /** Undefined if this edge contacts no origins. */
  readonly pull?: OriginPull | undefined
  readonly now: () => number
}

export function createSignInTestRoute(
  { pull, now }: SignInTestOptions,
  granted: GrantCheck,
  waitMs: number = ruleLimits.signInTestMs,
): Routes {
  const toService = pullByName(pull, { isByHash: () => false, suffixes: [] })
  return serve(ruleApi.testSignIn, granted, async ({ params, body: { url, host, path }, signal }) => {
    checkRule({ action: 'auth', url })
    const timeout = AbortSignal.timeout(waitMs)
    const request: IngressRequest = {
      method: 'GET',
      target: path,
      version: '1.1',
      secure: true,
      fields: [
        ['Host', host],
        ['Accept', 'text/html,*/*'],
        ['User-Agent', 'inxt'],
      ],
      body: noBody,
      client: standInAddress,
      receivedAt: now(),
      signal: AbortSignal.any([signal, timeout]),
    }
    const context = {
      ...contextOf(request, parseTarget('GET', path), validateHead(request)),
      site: { label: params.name, root: '', sequence: 0 },
    }
    try {
      const { status, body, failure } = await forwardAuth(toService, { url })(context, () =>
        emptyResponse(200, []),
      )
      discard(body)
      // The titles of the error pages come before the cause.
      return { status, ...(failure !== undefined && { cause: failure.replace(/^([^:]*: ){2}/, '') }) }
    } catch (error) {
      if (!timeout.aborted) throw error
      return { status: 504, cause: `the service did not answer within ${waitMs / 1000} s` }
    }
  })
}
