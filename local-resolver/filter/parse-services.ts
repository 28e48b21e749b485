// The list of services that can be blocked by name, in the format of `services.json` of AdGuard's HostlistsRegistry.

import * as v from 'valibot'
import { parseJson } from '../../base/schema.ts'

export interface Service {
  /** In lower case. */
  readonly id: string
  readonly name: string
  readonly rules: readonly string[]
}

/** The public list has about 260 kB. */
export const serviceListBytesMax = 4 * 1024 * 1024

const wholeList = v.object({ blocked_services: v.pipe(v.array(v.unknown()), v.maxLength(2000)) })
const entry = v.object({
  id: v.pipe(v.string(), v.regex(/^[\w.+-]{1,64}$/)),
  name: v.optional(v.string()),
  rules: v.array(v.string()),
})

/** Somebody else's list may only block: it has no exception, no `$badfilter`, and no rewrite that leads to a server. */
const blockingRule =
  /^(\|{0,2}[\p{L}\w*.-]+\^?\|?(\$(important|denyallow=[\w.|-]+|dnsrewrite=NXDOMAIN(;;)?))?|\/[^/\s]+\/)$/u

/** Returns the services by their ids, without those that block nothing. Throws Fault `config/invalid`. */
export function parseServiceList(text: string, source: string): Map<string, Service> {
  const services = new Map<string, Service>()
  for (const service of parseJson(wholeList, text, 'config/invalid', source).blocked_services) {
    if (!v.is(entry, service)) continue
    const id = service.id.toLowerCase()
    // The reader of block lists knows `*name^` only with an anchor, which changes nothing before an asterisk.
    const anchored = service.rules.map(rule => rule.trim().replace(/^\*/, '||*'))
    const rules = anchored.filter(rule => blockingRule.test(rule))
    if (rules.length > 0) services.set(id, { id, name: service.name?.slice(0, 100) || id, rules })
  }
  return services
}
