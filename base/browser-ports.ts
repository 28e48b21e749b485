// The ports at which browsers reach an edge. Behind a proxy, they differ from those that the edge has registered.

type Ports = { readonly httpPort: number; readonly httpsPort: number }

/** Where most edges use the standard ports, browsers use them at all edges, because an address record has no port. */
export function atBrowserPorts<Edge extends Ports>(edges: readonly Edge[]): Edge[] {
  const usual = (key: keyof Ports, port: number) =>
    2 * edges.filter(edge => edge[key] === port).length > edges.length && { [key]: port }
  const ports = { ...usual('httpPort', 80), ...usual('httpsPort', 443) }
  return edges.map(edge => ({ ...edge, ...ports }))
}
