// Tells the owner that an origin's static files have no lifetime, and adds the rules for them.

import type { PageVisit } from '../../base/pages/visit-page.ts'
import { counted, listed } from '../../base/text/counted.ts'
import { assetExtensions, isAssetPath, lacksLifetime } from '../../edge/cache/assets.ts'
import { pageLinks, startTags } from '../site-checks/page-links.ts'

const samplesMax = 3
export const assetPaths = assetExtensions.map(group => group.map(extension => `/*.${extension}`))

const remedy = (site: string): string =>
  `This command caches those that are public: inxt proxy ${site} --cache-assets 1h`

/** Requests only what every browser loads with the start page. `visit` takes a path. */
export async function assetWarning(
  site: string,
  host: string,
  html: string,
  visit: (path: string) => Promise<PageVisit>,
): Promise<string | undefined> {
  const urls = loadedUrls(html).flatMap(link => URL.parse(link, `https://${host}/`) ?? [])
  const samples = urls.filter(url => url.hostname === host && isAssetPath(url.pathname)).slice(0, samplesMax)
  const lacking: string[] = []
  for (const { pathname, search } of samples) {
    const { status, headers } = await visit(pathname + search)
    const fields = Object.entries(headers).map(([name, value]) => [name, `${value}`] as const)
    if (status !== null && lacksLifetime({ status, fields })) lacking.push(pathname)
  }
  if (lacking.length === 0) return undefined
  const result = 'so every request for such a file reaches it'
  return `The origin states no lifetime for ${listed(lacking)}, ${result}. ${remedy(site)}`
}

function loadedUrls(html: string): string[] {
  const pictures = [...startTags(html)].flatMap(
    ({ name, attributes }) => (name === 'img' && attributes.get('src')) || [],
  )
  const { scriptsAndStyles } = pageLinks(html)
  // Pictures often come from another part of the application than styles and scripts.
  return [...new Set([...pictures.slice(0, 1), ...scriptsAndStyles, ...pictures])]
}

export function assetNote(site: string, requests: number, lastDay: string): string {
  return (
    `${counted(requests, 'request')} for static files went to the origin, most recently on ` +
    `${lastDay}, because it states no lifetime for them. ${remedy(site)}`
  )
}

/** Takes the text of `_proxy.json`. */
export const hasAssetRule = (rules: string): boolean =>
  assetPaths.flat().every(path => rules.includes(`"${path}"`))

type Rule = Readonly<Record<string, unknown>>

/**
 * Only the first matching rule applies. So the new ones come after the rules for special paths, and before the one for
 * all paths, whose handling of cookies and queries they keep.
 */
export function withAssetRule(rules: readonly Rule[], lifetime: string): Rule[] {
  return assetPaths.reduce((before, path) => withRuleFor(path, before, lifetime), [...rules])
}

function withRuleFor(path: readonly string[], rules: readonly Rule[], lifetime: string): Rule[] {
  const earlier = rules.findIndex(rule => `${rule.path}` === `${path}`)
  if (earlier >= 0) return rules.with(earlier, { ...rules[earlier], lifetime })
  const general = rules.findIndex(rule => [rule.path].flat().includes('/*'))
  if (general < 0) return [...rules, { path, lifetime }]
  const { bypass: _, ...kept } = rules[general]!
  return rules.toSpliced(general, 0, { ...kept, path, lifetime })
}
