// Answers requests for services of machines that no visitor can reach, over connections that these machines opened.

import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { IngressResponse } from '../semantics/message.ts'

/** Undefined if the host is not a tunnelled service. */
export type FindTunnelledService = (
  host: string,
  client: string,
) => ((context: RequestContext) => Promise<IngressResponse>) | undefined

/** The host is `NAME.SITE.SUFFIX`, and `rules` are those of that site. */
export function tunnelledService(
  find: FindTunnelledService | undefined,
  suffix: string,
  rules: IngressStep,
): IngressStep {
  return (context, next) => {
    const { host } = required(context, 'authority')
    const answer = find?.(host, context.request.client)
    if (answer === undefined) return next(context)
    const label = host
      .slice(0, -suffix.length - 1)
      .split('.')
      .at(-1)!
    return rules({ ...context, site: { label, root: '', sequence: 0 } }, answer)
  }
}
