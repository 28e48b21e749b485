// The hosts of a gateway for names: each ENS name, IPNS key and DNSLink domain has a browser origin of its own.
//
//   name.eth.<domain>             an ENS name
//   k51….ipns.<domain>            an IPNS key
//   my--site-org.ipns.<domain>    the DNSLink of my-site.org, in one label so that a wildcard certificate covers it
//   any other host                its own DNSLink
//
// The forms below `ipns` are those of the IPFS "Subdomain Gateway" specification.

/** `host` is in lower case, without a final dot. */
export function nameOfHost(host: string, domain: string): string {
  if (host.endsWith(`.eth.${domain}`)) return host.slice(0, -domain.length - 1)
  if (!host.endsWith(`.ipns.${domain}`)) return host
  const label = host.slice(0, -`.ipns.${domain}`.length)
  return label.includes('.') ? label : label.replace(/--?/g, dashes => (dashes === '-' ? '.' : '-'))
}

/** `name` is in ASCII. Returns undefined if its label would be too long. */
export function hostOfName(name: string, domain: string): string | undefined {
  if (name.endsWith('.eth')) return `${name}.${domain}`
  const label = name.replaceAll('-', '--').replaceAll('.', '-')
  return label.length > 63 ? undefined : `${label}.ipns.${domain}`
}
