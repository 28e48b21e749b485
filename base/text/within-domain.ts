// Compares host names as text. resolver/wire/name.ts compares names in wire format.

/** Whether `host` is `domain` or a name below it. The caller normalises case and final dots. */
export function isWithinDomain(host: string, domain: string): boolean {
  return host === domain || host.endsWith(`.${domain}`)
}
