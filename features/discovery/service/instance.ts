// One machine that offers a service, as every edge knows it.

export interface Instance {
  /** Unique per instance and publisher. */
  readonly key: string
  /** Registered name: the last label of `domain`. */
  readonly site: string
  /** Domain without the suffix, such as `lab.mysite`. */
  readonly domain: string
  /** Service type, such as `_http._tcp`. */
  readonly type: string
  /** Hex hash of name, addresses and port. */
  readonly id: string
  readonly publisher: string
  /** Account that admitted the publisher. */
  readonly signer: string
  /** Grows with each registration of the same key. */
  readonly sequence: number
  /** Unix time in ms. */
  readonly expiresAt: number
  readonly name: string
  readonly hosts: readonly string[]
  readonly port: number
  readonly weight: number
  readonly subtypes: readonly string[]
  /** `none`, or a health check (base/health-checks/check-definition.ts). */
  readonly check: string
  /** Client networks that can discover the instance. An empty list allows everybody. */
  readonly allow: readonly string[]
  readonly state: 'passing' | 'critical' | 'maintenance'
  /** Nearest edge; empty if unknown. */
  readonly edge: string
  /** Whether the instance is unreachable without that edge. */
  readonly isTied: boolean
}

/** Instances of one name and type in one domain replace each other. */
export function serviceOf({ domain, type, name }: Pick<Instance, 'domain' | 'type' | 'name'>): string {
  return `${domain}\0${type}\0${name.replace(/[A-Z]/g, letter => letter.toLowerCase())}`
}

export const isTunnelCheck = (check: string): boolean => /^http:\/inxt\/carried\/[\w-][\w.-]*$/.test(check)

/** Returns the last label of a domain such as `lab.mysite`. */
export const siteOf = (domain: string): string => domain.slice(domain.lastIndexOf('.') + 1)

/** Accepts a domain such as `lab.mysite` with or without the suffix, and returns it without. */
export function domainBelow(text: string, suffix: string): string {
  const name = text.toLowerCase().replace(/\.$/, '')
  return name.endsWith(`.${suffix}`) ? name.slice(0, -1 - suffix.length) : name
}
