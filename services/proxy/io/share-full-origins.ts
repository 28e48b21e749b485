// Tells the other edges of a site that its origin is full, so that they close their idle connections to it.

import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { type FullOrigin, fullOriginListeners, reportFull } from '../../../edge/io/origin/full-origins.ts'
import type { Host } from '../../host.ts'
import { exchangeJson } from './exchange-json.ts'

const text = v.pipe(v.string(), v.maxLength(1000))
const label = v.pipe(text, v.regex(/^\S+$/))
const schemas = { question: v.object({ site: label, id: text }), answer: v.object({}) }

export function shareFullOrigins(host: Host): void {
  const { sites, peers, stack } = host
  const tell = exchangeJson(host, 'full-origins')(schemas, ({ site, id }, from) => {
    // The report counts only for the site that trusts its sender.
    if (sites.trustedEdgesOf(site).some(({ peer }) => peer === from)) reportFull({ id: `${site} ${id}` })
    return {}
  })
  const tellAll = ({ site, id }: FullOrigin): void => {
    if (!site) return
    for (const { peer } of sites.trustedEdgesOf(site))
      if (peer !== peers.self) tell(peer, { site, id }).catch(withoutFault)
  }
  fullOriginListeners.add(tellAll)
  stack.defer(() => void fullOriginListeners.delete(tellAll))
}
