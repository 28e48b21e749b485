// The hosts whose addresses an SPF record allows to send mail: the mechanism `a` (RFC 7208 §5.3).

/** `data` is a TXT record of the host `owner`, as in a zone file. Returns hosts in lower case, without a final dot. */
export function spfHosts(owner: string, data: string): string[] {
  const text = data.replace(/" "|"/g, '')
  if (!/^v=spf1 /i.test(text)) return []
  const mechanisms = text.matchAll(/ \+?a(?::([^ /]+))?(?=[ /]|$)/gi)
  return [...mechanisms].map(([, host = owner]) => host.replace(/\.$/, '').toLowerCase())
}
