// Which addresses an edge may connect to for a site: public ones, which the edge resolves itself.
//
// A rule of a site names a host, and the owner of its DNS can return any address: that of a metadata service, of a
// router in the operator's network, or a different one a second later (DNS rebinding). So each connection resolves the
// name, checks the address, and connects to exactly that one. c-ares resolves names, because getaddrinfo would read
// /etc/hosts, add the search domains of the machine, and let slow names of other sites occupy the thread pool. (IANA
// special-purpose address registries, RFC 6890.)

import { BlockList, isIP, type LookupFunction } from 'node:net'
import { networkInterfaces } from 'node:os'
import { createHostResolver } from './host-addresses.ts'

export interface Guard {
  /** All addresses of a host name. Rejects if the look-up failed. */
  resolve(host: string): Promise<readonly string[]>
  permits(address: string): boolean
}

export class NotPublic extends Error {
  constructor() {
    super('it has no public address, or that of an edge')
  }
}

const special4 = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/4',
  '240.0.0.0/4',
  // The metadata service of Azure has a public address.
  '168.63.129.16/32',
]
/** Special ranges within global unicast: IETF protocols (such as Teredo), documentation, and 6to4. */
const special6 = ['2001::/23', '2001:db8::/32', '2002::/16', '3fff::/20']
const global6 = listOf(['2000::/3'])
const special = listOf([...special4, ...special6])

/**
 * `isOurs`: whether an address belongs to an edge of this network. `allowed`: CIDRs that are allowed beside public
 * ones.
 */
export function createGuard({
  allowed,
  isOurs,
  resolve = lookUp,
  ownNetworks = interfaceNetworks,
}: {
  readonly allowed: readonly string[]
  readonly isOurs: (address: string) => boolean
  readonly resolve?: Guard['resolve'] | undefined
  /** Networks of this machine as CIDRs: other addresses and neighbours may offer services that are not public. */
  readonly ownNetworks?: () => readonly string[]
}): Guard {
  // Two lists, because BlockList finds ::ffff:10.0.0.1 in 10.0.0.0/8, and `isOurs` would not recognize that address.
  const extra = { ipv4: listOf(allowed.filter(isV4)), ipv6: listOf(allowed.filter(cidr => !isV4(cidr))) }
  return {
    resolve,
    permits(address) {
      const family = isIP(address)
      if (family === 0 || isOurs(address)) return false
      const kind = family === 6 ? 'ipv6' : 'ipv4'
      if (extra[kind].check(address, kind)) return true
      if (listOf(ownNetworks().filter(cidr => isV4(cidr) === (family === 4))).check(address, kind))
        return false
      // IPv4 addresses embedded in IPv6 (::ffff:0:0/96, 64:ff9b::/96) are not global unicast, so they are rejected.
      return !special.check(address, kind) && (family === 4 || global6.check(address, kind))
    },
  }
}

/** Returns a guard that also refuses the private networks which `guard` allows. */
export function publicPartOf(guard: Guard): Guard {
  const publicOnly = createGuard({ allowed: [], isOurs: () => false })
  return { ...guard, permits: address => publicOnly.permits(address) && guard.permits(address) }
}

/** The networks of this machine, which may change while the process runs. */
function interfaceNetworks(): string[] {
  const all = Object.values(networkInterfaces()).flatMap(addresses => addresses ?? [])
  return all.flatMap(({ cidr }) => (cidr === null || cidr.endsWith('/0') ? [] : [cidr]))
}

function isV4(cidr: string): boolean {
  return !cidr.includes(':')
}

/** Throws RangeError for an invalid CIDR. */
function listOf(cidrs: readonly string[]): BlockList {
  const list = new BlockList()
  for (const cidr of cidrs) {
    const [address = '', bits] = cidr.split('/')
    list.addSubnet(address, Number(bits), isV4(cidr) ? 'ipv4' : 'ipv6')
  }
  return list
}

const lookUp = createHostResolver()

/** The address if the host of a URL is one: '[::1]' and '127.0.0.1', not '127.1'. */
export function literalOf(hostname: string): string | undefined {
  const address = hostname.replace(/^\[|\]$/g, '')
  return isIP(address) === 0 ? undefined : address
}

/** A look-up function for net.connect and tls.connect that returns only permitted addresses. */
export function lookupBy({ resolve, permits }: Guard): LookupFunction {
  return (host, options, done) => {
    const answer = (found: readonly string[]): void => {
      const permitted = found.filter(permits).map(address => ({ address, family: isIP(address) }))
      const [first] = permitted
      if (first === undefined) done(new NotPublic(), '', 0)
      else if (options.all) done(null, permitted)
      else done(null, first.address, first.family)
    }
    resolve(host).then(answer, (error: Error) => done(error, '', 0))
  }
}
