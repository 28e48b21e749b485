// The name of an edge in the zone of its network.

/** Returns the name of an edge below `ns.<suffix>`, from its public key in hexadecimal digits with 0x. */
export function serverName(peerKey: string): string {
  return `e-${peerKey.slice(2, 10)}`
}

/** The edge serves its own interface at this host, also over HTTPS. */
export function serverHost(peerKey: string, suffix: string): string {
  return `${serverName(peerKey)}.ns.${suffix}`
}

/** Whether `host` is what `serverHost` returns for any key. */
export function isServerHost(host: string, suffix: string): boolean {
  return /^e-[\da-f]{8}\.ns\.(.+)$/.exec(host)?.[1] === suffix
}
