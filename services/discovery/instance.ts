// One machine that offers a service, as every edge knows it.

export interface Instance {
  /** It is unique for each instance and publisher. */
  readonly key: string
  /** It is the registered name, which is the last label of `domain`. */
  readonly site: string
  /** It has no suffix, as in `lab.mysite`. */
  readonly domain: string
  /** An example is `_http._tcp`. */
  readonly type: string
  /** It is a hexadecimal hash of name, addresses and port. */
  readonly id: string
  readonly publisher: string
  /** This account admitted the publisher. */
  readonly signer: string
  /** Grows with each registration of the same key. */
  readonly sequence: number
  /** The time is in ms since the epoch. */
  readonly expiresAt: number
  readonly name: string
  readonly hosts: readonly string[]
  readonly port: number
  readonly weight: number
  readonly subtypes: readonly string[]
  /** It is `none`, `tcp`, `udp`, or `http:` with a path. */
  readonly check: string
  /** Only clients in these networks find it. An empty list allows everybody. */
  readonly allow: readonly string[]
  readonly state: 'passing' | 'critical' | 'maintenance'
  /** It is the nearest edge, or empty if that is unknown. */
  readonly edge: string
  /** Whether the instance is unreachable without that edge. */
  readonly isTied: boolean
}

/** Instances of one name and type in one domain replace each other. */
export function serviceOf({ domain, type, name }: Pick<Instance, 'domain' | 'type' | 'name'>): string {
  return `${domain}\0${type}\0${name.replace(/[A-Z]/g, letter => letter.toLowerCase())}`
}

/** The site is the last label of a domain such as `lab.mysite`. */
export const siteOf = (domain: string): string => domain.slice(domain.lastIndexOf('.') + 1)

/** Accepts a domain such as `lab.mysite` with or without the suffix, and returns it without. */
export function domainBelow(text: string, suffix: string): string {
  const name = text.toLowerCase().replace(/\.$/, '')
  return name.endsWith(`.${suffix}`) ? name.slice(0, -1 - suffix.length) : name
}
