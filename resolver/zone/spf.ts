// The terms of an SPF record (RFC 7208).

import { parseIpNetwork } from '../../base/ip-address.ts'

/** Stricter than §12, by which a host may contain the next term. A text with a macro may have any form. */
const domain = String.raw`([^\s%]*%\S+|([\w-]+\.)+[a-z][a-z\d-]*(?<!-all)\.?)`
const mechanisms = [
  'all',
  `(include|exists):${domain}`,
  String.raw`(a|mx)(:${domain})?(/(3[0-2]|[12]?\d))?(//(12[0-8]|1[01]\d|[1-9]?\d))?`,
  `ptr(:${domain})?`,
]
const termPattern = new RegExp(
  String.raw`^([-+~?]?(${mechanisms.join('|')})|redirect=${domain}|(?!redirect=)[a-z][\w.-]*=\S*)$`,
  'i',
)

/** Returns the first term for which receivers reject the whole record (§4.6). `text` has its strings joined. */
export function invalidSpfTerm(text: string): string | undefined {
  const isValid = (term: string): boolean => {
    const [, family, network] = /^[-+~?]?ip([46]):(.*)/i.exec(term) ?? []
    if (network === undefined) return term === '' || termPattern.test(term)
    return network.includes(':') === (family === '6') && parseIpNetwork(network) !== undefined
  }
  return text.split(' ').find(term => !isValid(term))
}

/**
 * Returns the hosts whose addresses the mechanism `a` allows (§5.3), in lower case and without a final dot. `data` is a
 * TXT record of the host `owner`, as in a zone file.
 */
export function spfHosts(owner: string, data: string): string[] {
  const text = data.replace(/" "|"/g, '')
  if (!/^v=spf1 /i.test(text)) return []
  const mechanisms = text.matchAll(/ \+?a(?::([^ /]+))?(?=[ /]|$)/gi)
  return [...mechanisms].map(([, host = owner]) => host.replace(/\.$/, '').toLowerCase())
}
