// What the owner of a domain can do while the network has one edge. Browsers load this file too.

/** Most registries require two name servers. Returns undefined if there are two. */
export function secondServerHint(servers: readonly { readonly host: string }[]): string | undefined {
  if (servers.length !== 1) return undefined
  const second = servers[0]!.host.replace(/^ns1\./, 'ns2.')
  return `If the registrar requires two, add ${second} with the same address. If it refuses that, add a server.`
}
