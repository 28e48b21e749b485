// The time servers that systems use by default. A machine with a wrong clock finds no signature valid, and needs one of
// these names to set the clock.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { isWithin, type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { clockProblemOf } from './choose-route.ts'
import type { Recursor, Resolution, ResolveOptions } from './recursor.ts'

const domains = [
  'pool.ntp.org',
  'ntp.ubuntu.com',
  'ntp-bootstrap.ubuntu.com',
  'time.apple.com',
  'time.windows.com',
  'time.android.com',
  'time.cloudflare.com',
  'time.nist.gov',
  'time.aws.com',
  ...['', 1, 2, 3, 4].map(number => `time${number}.google.com`),
].map(text => parseName(text))

export function isTimeServer(name: Name): boolean {
  return domains.some(domain => isWithin(name, domain))
}

interface TimeSources extends Pick<Recursor, 'resolve'> {
  /** Whether a forwarder for the name has a certificate that has expired or is not valid yet. */
  hasWrongDates?(name: Name): boolean
  /** Finds the addresses of a host without the forwarders. */
  lookUp?(host: string): Promise<readonly string[]>
}

/**
 * Resolves as `recursor` does, but gives the addresses of a time server without validation if the dates of signatures
 * or of a forwarder's certificate are wrong. `name` is in lower case.
 */
export function resolveDespiteClock(
  recursor: TimeSources,
  name: Name,
  type: number,
  wanted?: ResolveOptions,
): Promise<Resolution> {
  const resolving = recursor.resolve(name, type, wanted)
  const isAddress = type === types.A || type === types.AAAA
  if (!isAddress || !isTimeServer(name)) return resolving
  return resolving.then(async found => {
    if (found.rcode !== rcodes.SERVFAIL) return found
    if (clockProblemOf(found) === undefined)
      return found.reason?.code === reasons.noReachableAuthority && recursor.hasWrongDates?.(name)
        ? withoutForwarders(recursor, name, type, found)
        : found
    const unchecked = await recursor.resolve(name, type, { ...wanted, checksDisabled: true })
    // A forged alias can lead to any name, and the client's cache would keep the unvalidated records of that name.
    const answers = unchecked.answers
      .filter(set => set.type === type)
      .map(set => ({ ...set, name, ttlS: unchecked.ttlS, signatures: [] }))
    return { ...unchecked, answers, authorities: [] }
  })
}

async function withoutForwarders(
  sources: TimeSources,
  name: Name,
  type: number,
  failure: Resolution,
): Promise<Resolution> {
  const addresses = (await sources.lookUp?.(nameText(name).slice(0, -1))) ?? []
  if (addresses.length === 0) return failure
  const data = addresses.flatMap(address => {
    const bytes = type === types.A ? parseIpv4(address) : parseIpv6(address)
    return bytes === undefined ? [] : [{ kind: 'address', bytes } as const]
  })
  const answers = data.length === 0 ? [] : [{ name, type, ttlS: failure.ttlS, data, signatures: [] }]
  return { ...failure, rcode: rcodes.NOERROR, answers }
}
