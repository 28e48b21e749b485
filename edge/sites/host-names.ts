// Maps a host name to a site.
//
// A site is one label under a suffix (`welcome.inxt`) or a domain bound to such a label. Other hosts get 421 (RFC 9110
// §15.5.20), which also prevents DNS rebinding.

import { memoized } from '../semantics/memoized.ts'

export type HostTarget =
  | { readonly kind: 'site'; readonly label: string }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'foreign' }

/** One label: letters, digits, hyphens, 1 to 63 characters (RFC 1034 §3.5). */
const label = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/

/** Memoised, so that a label is always the same string and later look-ups need not compare text. */
const targetOf = memoized(
  (name): HostTarget => (label.test(name) ? { kind: 'site', label: name } : { kind: 'unknown' }),
)

/** `host` and `suffixes` are lower case without final dot; a suffix may have several labels. */
export function resolveHost(
  host: string,
  suffixes: readonly string[],
  bound: (host: string) => string | undefined = () => undefined,
): HostTarget {
  for (const suffix of suffixes) {
    if (host === suffix) return { kind: 'unknown' }
    if (!host.endsWith(suffix) || host[host.length - suffix.length - 1] !== '.') continue
    return targetOf(host.slice(0, -suffix.length - 1))
  }
  const boundLabel = bound(host)
  return boundLabel === undefined ? { kind: 'foreign' } : { kind: 'site', label: boundLabel }
}
