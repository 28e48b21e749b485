// Tells which pages are behind a password, a sign-in, a maintenance page or a rule that admits only some visitors.

import { standInAddress } from '../../base/pages/own-requests.ts'
import type { Sites } from '../dependencies.ts'
import { accessRulesOf } from '../pipeline/access-rules.ts'
import { contextOf } from '../request-context.ts'
import { noBody } from '../semantics/body.ts'
import type { IngressRequest } from '../semantics/message.ts'
import { parseTarget, withoutEmptySegments } from '../semantics/request-target.ts'
import { proxyFileName } from '../sites/proxy-file.ts'
import { readRules } from '../sites/rule-files.ts'
import { smokeTestAgent } from '../sites/smoke-test-paths.ts'
import { guardAmong, Visit } from './rule-matcher.ts'
import { ruleSetOf } from './rule-set.ts'

export type IsGuarded = (page: { readonly host: string; readonly path: string }) => boolean

/** `proxyFiles` are the `_proxy.json` of versions. Unknown or invalid rules guard every page. */
export function guardedPages(
  siteRules: ReturnType<Required<Sites>['rulesOf']>,
  proxyFiles: readonly (Uint8Array | undefined)[],
): IsGuarded {
  const proxies = proxyFiles.map(bytes => bytes && readRules({ [proxyFileName]: bytes }).rules.proxy)
  if (siteRules === 'unknown' || proxies.some(proxy => proxy?.error !== undefined)) return () => true
  const sets = [siteRules && ruleSetOf(siteRules), ...proxies.map(accessRulesOf)]
  return ({ host, path }) => {
    const request: IngressRequest = {
      method: 'GET',
      target: path,
      version: '1.1',
      secure: true,
      fields: [['User-Agent', smokeTestAgent]],
      body: noBody,
      client: standInAddress,
      receivedAt: 0,
      signal: new AbortController().signal,
    }
    const target = withoutEmptySegments(parseTarget('GET', path))
    const visit = new Visit(contextOf(request, target, { host, port: undefined }))
    // The address has no country.
    return sets.some(set => set && guardAmong(set.select(visit).filter(({ when }) => !when.countries)))
  }
}
