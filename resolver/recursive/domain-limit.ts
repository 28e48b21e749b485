// Limits the look-ups for names of one domain: a flood of random names must not stop the others.

import { ancestorOf, type Name, nameText } from '../wire/name.ts'
import { type Reason, reasons } from './extended-dns-error.ts'

const perDomainMax = 400

export class DomainLimit {
  readonly #counts = new Map<Name, number>()
  readonly #full = new Set<Name>()

  /** Cheap while no domain is at its limit. */
  isFull(name: Name): boolean {
    return this.#full.size > 0 && this.#full.has(ancestorOf(name, 2))
  }

  add(name: Name): void {
    const domain = ancestorOf(name, 2)
    const count = (this.#counts.get(domain) ?? 0) + 1
    this.#counts.set(domain, count)
    if (count >= perDomainMax) this.#full.add(domain)
  }

  remove(name: Name): void {
    const domain = ancestorOf(name, 2)
    const left = this.#counts.get(domain)! - 1
    this.#full.delete(domain)
    if (left > 0) this.#counts.set(domain, left)
    else this.#counts.delete(domain)
  }
}

export function tooMany(name: Name): Reason {
  const domain = nameText(ancestorOf(name, 2))
  return { code: reasons.noReachableAuthority, text: `too many names of ${domain} are being looked up` }
}
