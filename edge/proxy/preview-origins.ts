// Keeps a preview from sending the secrets of the live site to a server of its own choice.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Sites } from '../dependencies.ts'
import { originFailed } from '../pipeline/forward-to-origin.ts'
import { required } from '../request-context.ts'
import type { OriginSettings } from '../sites/proxy-settings.ts'
import type { RuleCache } from '../sites/rule-files.ts'
import type { OriginPull } from './origin-pull.ts'

/** A preview reaches an origin with secrets only if the live version sends the same secrets to the same servers. */
export function limitPreviews(pull: OriginPull, sites: Sites, ruleCache: RuleCache): OriginPull {
  return (context, target) => {
    const { isPreview, label } = required(context, 'site')
    const own = isPreview ? context.rules?.proxy?.origins.get(target.origin) : undefined
    if (own === undefined || !hasSecrets(own)) return pull(context, target)
    const live = sites.find(label)
    const rules =
      typeof live === 'string'
        ? undefined
        : (ruleCache.cached(live.root, label) ?? ruleCache.load(live.root, context.request.signal, label))
    return andThen(rules, rules => {
      const known = rules?.proxy?.origins.get(target.origin)
      if (known !== undefined && useOfSecrets(known) === useOfSecrets(own)) return pull(context, target)
      const what = 'a preview may send secrets only where the live version sends them'
      return originFailed({ failure: 'refused', what })
    })
  }
}

const hasSecrets = ({ secretHeaders, clientCertificate }: OriginSettings): boolean =>
  clientCertificate !== undefined || Object.keys(secretHeaders).length > 0

/** A field such as X-Forwarded-Host can lead to another server behind the origin. */
const useOfSecrets = ({
  headers,
  secretHeaders,
  clientCertificate,
  fallbacks,
  host,
  tlsName,
  ca,
}: OriginSettings): string =>
  JSON.stringify([headers, secretHeaders, clientCertificate, fallbacks, host, tlsName, ca])
