// Safe search: search engines have hosts that always filter their results, and let a network send its devices there by
// an alias. Sources: Google's "Lock SafeSearch for accounts, devices & networks you manage" and "Control YouTube
// content available to users", and the help pages of the other engines.

import { types } from '../../resolver/wire/codes.ts'
import { labelsOf, type Name, parseName } from '../../resolver/wire/name.ts'

/** `source` of a resolution that is such an alias. */
export const safeSearchSource = 'safe search'

const yandexEndings =
  'az by co.il com com.am com.ge com.ru com.tr de ee eu fi fr kz lt lv md net org pl ru tj tm uz'.split(' ')
const yandexDomains = ['ya.ru', 'xn--d1acpjx3f.xn--p1ai', ...yandexEndings.map(ending => `yandex.${ending}`)]

const hostsByTarget = {
  'restrictmoderate.youtube.com': [
    'www.youtube.com',
    'm.youtube.com',
    'youtubei.googleapis.com',
    'youtube.googleapis.com',
    'www.youtube-nocookie.com',
  ],
  'strict.bing.com': ['www.bing.com', 'edgeservices.bing.com'],
  'safe.duckduckgo.com': ['duckduckgo.com', 'www.duckduckgo.com', 'start.duckduckgo.com'],
  'familysearch.yandex.ru': yandexDomains.flatMap(domain => [domain, `www.${domain}`]),
  'strict-safe-search.ecosia.org': ['www.ecosia.org'],
  'safesearch.pixabay.com': ['pixabay.com'],
  'forcesafe.search.brave.com': ['search.brave.com'],
  'safeapi.qwant.com': ['api.qwant.com'],
  'safe.startpage.com': ['startpage.com', 'www.startpage.com'],
}
const targets = new Map(
  Object.entries(hostsByTarget).flatMap(([target, hosts]) =>
    hosts.map(host => [parseName(host), parseName(target)]),
  ),
)

const googleStart = parseName('www.google')
const googleHost = /^www\.google\.(com|cat|(com?\.)?[a-z]{2})$/
const googleTarget = parseName('forcesafesearch.google.com')

/** Types that lead a browser to a server. Mail for yandex.ru must still find its MX records. */
const redirectedTypes = new Set<number>([
  types.A,
  types.AAAA,
  types.HTTPS,
  types.SVCB,
  types.CNAME,
  types.ANY,
])

/** Returns the filtering host that answers in place of `name`, which is in lower case. */
export function safeSearchHost(name: Name, type: number): Name | undefined {
  if (!redirectedTypes.has(type)) return undefined
  if (name.startsWith(googleStart) && googleHost.test(labelsOf(name).join('.'))) return googleTarget
  return targets.get(name)
}
