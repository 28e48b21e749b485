// The live authoritative servers of a suffix, which form its NS set.

export interface EdgeAddress {
  /** Dotted decimal. Invalid addresses are left out of answers. */
  readonly ipv4?: string | undefined
  readonly ipv6?: string | undefined
  /** HTTPS port; absent or 0 if the edge has none. */
  readonly httpsPort?: number | undefined
  /** The edge serves HTTP/3 at that port too. */
  readonly hasHttp3?: boolean | undefined
}

export interface Server {
  /** The edge's permanent label, such as `e-1f2e3d4c`. */
  readonly name: string
  readonly address: EdgeAddress
  /** Registered key, by which owners admit the edge. */
  readonly peerKey?: string
  /** The default is 53. */
  readonly dnsPort?: number
}

export interface Servers {
  /**
   * Returns live edges that answer DNS; the first is the primary of the zone. Never waits. The array is the same until
   * something changes.
   */
  servers(): readonly Server[]
}
