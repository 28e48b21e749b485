// Wildcard names of certificates. A wildcard stands for exactly one label (RFC 9525 §6.3).

/** Returns the host without its first label. */
export function parentHost(host: string): string {
  return host.slice(host.indexOf('.') + 1)
}

/** Returns the wildcard that covers `host`. */
export function wildcardFor(host: string): string {
  return `*.${parentHost(host)}`
}
