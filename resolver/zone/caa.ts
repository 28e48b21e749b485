// Decides whether CAA records let edges get a certificate (RFC 8659, and the parameters of RFC 8657).

/** Certificate authority of most networks. */
export const usualAuthority = 'letsencrypt.org'

export type IssueTag = 'issue' | 'issuewild'

const usualMethods = { issue: ['tls-alpn-01', 'http-01'], issuewild: ['dns-01'] }
const knownTags = ['issue', 'issuewild', 'iodef', 'issuemail', 'issuevmc', 'contactemail', 'contactphone']

/**
 * Returns what the records forbid, such as "allow no certificates from …". They are the data of one CAA set, as a zone
 * file writes it. If the `authority` is not known, any that they name may be the right one.
 */
export function caaObstacle(
  records: readonly string[],
  wanted: IssueTag,
  authority: string | undefined,
  methods: readonly string[] = usualMethods[wanted],
): string | undefined {
  const properties = records.flatMap(record => {
    const [, flags, tag, value] = /^(\d+) (\w+) "?(.*?)"?$/.exec(record.toLowerCase()) ?? []
    return tag === undefined ? [] : { isCritical: Number(flags) >= 128, tag, value: value! }
  })
  const none = `allow no ${wanted === 'issue' ? '' : 'wildcard '}certificates`
  const critical = properties.find(({ isCritical, tag }) => isCritical && !knownTags.includes(tag))
  if (critical !== undefined) return `${none}, because of the unknown critical property ${critical.tag}`
  // §4.3: `issuewild` decides for wildcards if there is one, and else `issue`.
  const deciding = properties.some(({ tag }) => tag === wanted) ? wanted : 'issue'
  const grants = properties
    .filter(({ tag }) => tag === deciding)
    .map(({ value }) => value.replace(/\s/g, '').split(';'))
  if (grants.length === 0) return undefined
  const own = grants.filter(([issuer]) => (authority === undefined ? issuer !== '' : issuer === authority))
  const from = authority === undefined ? '' : ` from ${authority}`
  const limits = own.map(([, ...parameters]) => {
    const allowed = parameters.find(one => one.startsWith('validationmethods='))?.split(/[=,]/)
    if (allowed !== undefined && !methods.some(method => allowed.includes(method)))
      return ` by ${methods.join(' or ')}, which edges use`
    const isBound = parameters.some(one => one.startsWith('accounturi='))
    return isBound ? ' except to the account in accounturi, while each edge has its own' : undefined
  })
  return limits.includes(undefined) ? undefined : `${none}${from}${limits[0] ?? ''}`
}
