// Compares `_proxy.json` with the rest of its site, for the publisher.

import type { ProxySettings } from './proxy-settings.ts'
import { ruleFiles, type SiteRules } from './rule-files.ts'

/** `files` are the paths of the site. */
export function checkProxySettings(
  { redirects, proxy }: SiteRules,
  files: ReadonlySet<string>,
): { errors: string[]; notes: string[] } {
  const errors: string[] = []
  const notes: string[] = []
  if (proxy === undefined) return { errors, notes }
  for (const [
    url,
    { fallbacks, secretHeaders, clientCertificate, tlsName, ca, healthPath },
  ] of proxy.origins) {
    if (!redirects.origins.includes(url))
      errors.push(`no rule of _redirects leads to ${url}: add one such as "/* ${url}/:splat 200"`)
    const plain = [url, ...fallbacks].find(name => name.startsWith('http:'))
    if (plain !== undefined && (clientCertificate ?? tlsName ?? ca) !== undefined)
      errors.push(`${plain} has no TLS, so clientCertificate, tlsName and ca cannot apply`)
    if (plain !== undefined && Object.keys(secretHeaders).length > 0)
      notes.push(`${plain} has no TLS, so others can read its secretHeaders on the way`)
    if (healthPath !== undefined && fallbacks.length === 0)
      notes.push(`the healthPath of ${url} has no effect without fallbacks`)
  }
  if (proxy.file.cache.length > 0 && redirects.origins.length === 0)
    notes.push('cache rules apply to origins, and the site has none: use _headers for files')
  const secrets = secretNamesOf(proxy)
  if (secrets.length > 0)
    notes.push(`requests fail while a secret is missing: ${secrets.join(', ')} (inxt secret set)`)
  const exposed = [...files].find(path => !ruleFiles.some(name => name === path) && isRestricted(proxy, path))
  if (exposed !== undefined)
    notes.push(
      `access rules do not hide published files such as ${exposed}: anybody can read them by their CID`,
    )
  return { errors, notes }
}

function secretNamesOf({ origins, file }: ProxySettings): string[] {
  const names = [
    ...[...origins.values()].flatMap(one => [...Object.values(one.secretHeaders), one.clientCertificate]),
    ...file.access.map(rule => rule.passwordSecret),
  ]
  return [...new Set(names)].filter(name => name !== undefined)
}

function isRestricted(proxy: ProxySettings, path: string): boolean {
  const rules = proxy.accessRulesFor(path.split('/'))
  return rules.some(({ allow, deny, passwordSecret }) => (allow ?? deny ?? passwordSecret) !== undefined)
}
