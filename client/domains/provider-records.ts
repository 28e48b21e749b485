// Finds the records that stand for a service of a DNS provider, which ends when the name servers change.

import { Fault } from '../../base/fault.ts'
import { isInNetworks, parseIpNetwork } from '../../base/ip-address.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { hostOf } from './guard-domain.ts'

/** `mail` and `host` stop working, and so does a `placeholder` outside a lab. `doubt` may go on working. */
type Loss = 'mail' | 'host' | 'placeholder' | 'doubt'

export interface ProviderRecord {
  /** Relative to the domain. */
  readonly name: string
  readonly loss: Loss
  readonly text: string
}

interface Service {
  readonly loss: Loss
  /** Matched against `NAME TYPE DATA`. */
  readonly pattern: Pick<RegExp, 'test'>
  /** Text shown after the host and the record. */
  readonly what: string
}

/** Subset of Cloudflare's published networks that proxied hosts resolve to. */
const proxyNetworks = ['104.16.0.0/13', '104.24.0.0/14', '172.64.0.0/13', '188.114.96.0/20'].map(
  text => parseIpNetwork(text)!,
)

export const isProxyAddress = (address: string): boolean => isInNetworks(address, proxyNetworks)

const mailAdvice = 'give the domain another mail service first'
const webAdvice = 'publish a site with _redirects, and show it with a SITE record'

const services: readonly Service[] = [
  {
    loss: 'mail',
    pattern: /^\S+ MX \d+ \S+\.mx\.cloudflare\.net\.$/i,
    what: `is Cloudflare's Email Routing, which needs Cloudflare's name servers: ${mailAdvice}`,
  },
  {
    loss: 'mail',
    pattern: /^\S+ MX \d+ eforward\d*\.registrar-servers\.com\.$/i,
    what: `is Namecheap's mail forwarding, which needs Namecheap's name servers: ${mailAdvice}`,
  },
  {
    loss: 'host',
    pattern: /^\S+ (CNAME|ALIAS) \S+\.(cfargotunnel|argotunnel)\.com\.$/i,
    what: 'is a tunnel, which only the proxy of Cloudflare reaches: give the server an address, or use `inxt proxy`',
  },
  {
    loss: 'host',
    pattern: /^\S+ (CNAME|ALIAS) \S+\.(r2\.dev|r2\.cloudflarestorage\.com)\.$/i,
    what: 'is an R2 bucket, which has this host only at Cloudflare: put `inxt proxy --host origin` before it',
  },
  {
    loss: 'host',
    pattern: /^(\S+ (CNAME|ALIAS) \S+\.workers|@ ALIAS \S+\.pages)\.dev\.$/i,
    what: 'is a Workers or Pages project, which has this host only at Cloudflare: publish the project as a site',
  },
  {
    loss: 'placeholder',
    pattern: /^\S+ (AAAA 100::|A 192\.0\.2\.[01])$/,
    what: 'is not a public address, but a placeholder, as for a Worker or redirect of Cloudflare: publish a site',
  },
  {
    loss: 'doubt',
    pattern: { test: record => isProxyAddress(/^\S+ A (\S+)$/.exec(record)?.[1] ?? '') },
    what: "is an address of Cloudflare's proxy: if the zone is at Cloudflare, import its export, which has the server",
  },
  {
    loss: 'doubt',
    pattern: /^\S+ TXT .*@dmarc-reports\.cloudflare\.net/i,
    what: 'sends reports to Cloudflare, which may stop accepting them: name another address',
  },
  {
    loss: 'doubt',
    pattern: /^\S+ (A 213\.186\.33\.5|TXT "[1-4]\|.*")$/,
    what: `belongs to a redirect or parking page of OVH, which may end with its zone: ${webAdvice}`,
  },
  {
    loss: 'doubt',
    pattern: /^\S+ MX \d+ redirect\.ovh\.net\.$/i,
    what: 'is the mail forwarding of OVH: ask OVH whether it still works with other name servers',
  },
  {
    loss: 'doubt',
    pattern: /^\S+ (A 217\.70\.184\.38|(CNAME|ALIAS) webredir\.(vip\.)?gandi\.net\.)$/i,
    what: `is a redirect or parking page of Gandi, which may end with its zone: ${webAdvice}`,
  },
  {
    loss: 'doubt',
    pattern: /^\S+ (A (192\.64|162\.255)\.119\.\d+|(CNAME|ALIAS) parkingpage\.namecheap\.com\.)$/i,
    what: `is a redirect or parking page of Namecheap, which may end with its zone: ${webAdvice}`,
  },
  {
    loss: 'doubt',
    pattern: /^\S+ A (3\.33\.152\.147|15\.197\.142\.173|3\.33\.251\.168|15\.197\.225\.128)$/,
    what: `is a redirect of GoDaddy, which may end with its zone: ${webAdvice}`,
  },
  {
    loss: 'doubt',
    pattern: /^\S+ (CNAME|ALIAS) (pixie|uixie)\.porkbun\.com\.$/i,
    what: `is a redirect or parking page of Porkbun, which may end with its zone: ${webAdvice}`,
  },
]

/** Returns one finding for each set and service. */
export function providerRecords(domain: string, sets: readonly RecordSet[]): ProviderRecord[] {
  return sets.flatMap(({ name, type, entries }) =>
    services.flatMap(({ loss, pattern, what }) => {
      const found = entries.find(({ data }) => pattern.test(`${name} ${type} ${data}`))
      return found ? { name, loss, text: `${hostOf(name, domain)} ${type} ${found.data} ${what}` } : []
    }),
  )
}

/** Returns the names whose addresses or aliases lead to no server of their own. */
export function namesWithoutServer(domain: string, sets: readonly RecordSet[]): Set<string> {
  const records = providerRecords(domain, sets).filter(
    ({ loss }) => loss === 'host' || loss === 'placeholder',
  )
  return new Set(records.map(({ name }) => name))
}

/** Throws Fault `dns/drops-mail` if the mail of a name depends on the name servers of the old provider. */
export function requireOwnMail(domain: string, records: readonly ProviderRecord[]): void {
  const hosts = records.flatMap(({ name, loss }) => (loss === 'mail' ? hostOf(name, domain) : []))
  if (hosts.length === 0) return
  throw new Fault(
    'dns/drops-mail',
    `the MX records of ${hosts.join(', ')} work only at the current provider`,
    {
      meaning: 'Mail would no longer arrive after the name servers change, so nothing was changed.',
      hint: 'Move the mail to another service and export the zone again.',
      terminalHint: 'Or use --drop-mx to import it as it is.',
    },
  )
}
