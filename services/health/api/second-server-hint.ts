// What the owner of a domain can do while the network has one edge. Browsers load this file too.

interface NameServer {
  readonly host: string
  readonly addresses: readonly string[]
}

/** Most registries require two name servers. Returns undefined if there are two, at different addresses. */
export function secondServerHint([first, ...others]: readonly NameServer[]): string | undefined {
  if (first === undefined || others.some(({ addresses }) => `${addresses}` !== `${first.addresses}`))
    return undefined
  if (others.length > 0)
    return 'Both names lead to the same server. Some registries, such as that of .de, require two: add a server first.'
  const second = first.host.replace(/^ns1\./, 'ns2.')
  return `If the registrar requires two, add ${second} with the same address. If it refuses that, add a server.`
}
