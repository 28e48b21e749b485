// Compares `_proxy.json` with the rest of its site, for the publisher.

import { environmentFile } from './environment-file.ts'
import { samplePath } from './path-pattern.ts'
import type { ProxyFile } from './proxy-file.ts'
import type { ProxySettings } from './proxy-settings.ts'
import { patternOf } from './proxy-settings.ts'
import { tunnelIn } from './redirects.ts'
import { failurePageName, ruleFiles, type SiteRules } from './rule-files.ts'
import { smokeTestFile } from './smoke-test-paths.ts'
import { restricts, unguardedRewrites } from './unguarded-rewrites.ts'

/** `files` are the paths of the site. */
export function checkProxySettings(
  { redirects, proxy }: SiteRules,
  files: ReadonlySet<string>,
  isTeam = false,
): { errors: string[]; notes: string[] } {
  const errors: string[] = []
  const notes: string[] = []
  if (proxy === undefined) return { errors, notes }
  for (const [
    url,
    { fallbacks, secretHeaders, clientCertificate, tlsName, ca, restartWait },
  ] of proxy.origins) {
    if (!redirects.origins.includes(url))
      errors.push(`no rule of _redirects points to ${url}: add one such as "/* ${url}/:splat 200"`)
    const plain = [url, ...fallbacks].find(name => name.startsWith('http:'))
    if (plain !== undefined && (clientCertificate ?? tlsName ?? ca) !== undefined)
      errors.push(`${plain} has no TLS, so clientCertificate, tlsName and ca cannot apply`)
    if (plain !== undefined && Object.keys(secretHeaders).length > 0)
      notes.push(`${plain} has no TLS, so others can read its secretHeaders in transit`)
    if (restartWait && [url, ...fallbacks].some(tunnelIn))
      notes.push('restartWait does not cover the server behind a tunnel: give the tunnel --restart-wait')
  }
  if (proxy.file.cache.length > 0 && redirects.origins.length === 0)
    notes.push('cache rules apply to origins, and the site has none: use _headers for files')
  notes.push(...secretNotes(proxy.file))
  notes.push(...overruledCachePaths(proxy), ...(isTeam ? [] : unguardedRewrites(redirects, proxy)))
  const settingFiles = new Set<string>([failurePageName, smokeTestFile, environmentFile, ...ruleFiles])
  const pages = [...files].filter(path => !settingFiles.has(path))
  const hidden = pages.find(path => {
    const forced = redirects.find({ segments: path.split('/'), directory: false, query: '' }, true)
    return forced?.outcome.kind === 'origin'
  })
  // The files of an application are for its machines, and its `_redirects` is generated.
  if (hidden !== undefined && !files.has('_app.json'))
    notes.push(
      `the origin answers in place of files such as ${hidden}: remove the "!" of its rule in _redirects`,
    )
  const exposed = pages.find(path => proxy.accessRulesFor(path.split('/')).some(restricts))
  if (exposed !== undefined && !isTeam)
    notes.push(
      `access rules do not hide published files such as ${exposed}: anybody can read them by their CID. ` +
        'Only encryption protects them, unless the network is private and a team. Use a middleware, or --encrypt',
    )
  return { errors, notes }
}

/** Returns a note unless the secrets that the file names are all among the `stored` ones. */
export function secretNotes({ origins, access }: ProxyFile, stored: readonly string[] = []): string[] {
  const names = [
    ...Object.values(origins).flatMap(one => [...Object.values(one.secretHeaders), one.clientCertificate]),
    ...access.map(rule => rule.passwordSecret),
  ]
  const unset = [...new Set(names)].filter(name => name !== undefined && !stored.includes(name)).join(', ')
  return unset ? [`requests fail unless these secrets are set: ${unset}; check with inxt secret list`] : []
}

const sampleOf = (path: string): string[] => samplePath(patternOf(path))

/** At other CDNs the last matching rule wins. A star is tried with one segment and with many. */
function overruledCachePaths(proxy: ProxySettings): string[] {
  const { cache } = proxy.file
  return cache.flatMap((rule, i) =>
    rule.path.flatMap(path => {
      const { before, star } = patternOf(path)
      const short = sampleOf(path)
      const deep = star && `${star.prefix}${'y/'.repeat(9)}y${star.suffix}`.split('/')
      const samples = [short, deep ? short.toSpliced(before.length, 1, ...deep) : short]
      const winner = Math.max(...samples.map(sample => cache.indexOf(proxy.cacheRuleFor(sample) ?? rule)))
      return winner < i
        ? `cache[${i}] does not apply to "${path}", because cache[${winner}] matches first: move it up`
        : []
    }),
  )
}
