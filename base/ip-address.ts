// IP addresses as text and as octets, and the network that limits count an address under.
//
// Parsing is strict: programs disagree about `010.0.0.1`, `1.2.3` and zone indices, so these are rejected. IPv6 is
// formatted as RFC 5952 requires: lower case, the longest run of zeros as `::`. `node:net` validates addresses but
// does not return their octets. `ipaddr.js` takes six times as long for an IPv4 address, and DNS parses one per answer.

/** Returns four octets, or undefined unless `text` is four decimal numbers without leading zeros. */
export function parseIpv4(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(4)
  let part = 0
  let octet = 0
  let digits = 0
  // A loop is faster than a pattern, and this runs for each address of each answer.
  for (let at = 0; at < text.length; at++) {
    const digit = text.charCodeAt(at) - 0x30
    if (text[at] === '.' && digits > 0 && part < 3) {
      bytes[part++] = octet
      octet = digits = 0
      continue
    }
    if (digit < 0 || digit > 9 || (digits > 0 && octet === 0)) return undefined
    octet = octet * 10 + digit
    digits++
    if (octet > 255) return undefined
  }
  if (part !== 3 || digits === 0) return undefined
  bytes[3] = octet
  return bytes
}

/** Returns sixteen octets, or undefined unless `text` is an IPv6 address (RFC 4291 §2.2, all three forms). */
export function parseIpv6(text: string): Uint8Array | undefined {
  if (text.length > 45) return undefined
  const halves = text.split('::')
  if (halves.length > 2) return undefined
  const head = groupsOf(halves[0]!, halves.length === 1)
  const tail = halves.length === 2 ? groupsOf(halves[1]!, true) : []
  if (head === undefined || tail === undefined) return undefined
  const missing = 8 - head.length - tail.length
  if (halves.length === 1 ? missing !== 0 : missing < 1) return undefined
  const groups = [...head, ...new Array<number>(missing).fill(0), ...tail]
  return Uint8Array.from(groups.flatMap(group => [group >>> 8, group & 0xff]))
}

export function isIpAddress(text: string): boolean {
  return (parseIpv4(text) ?? parseIpv6(text)) !== undefined
}

function groupsOf(text: string, mayEndInIpv4: boolean): number[] | undefined {
  if (text === '') return []
  const parts = text.split(':')
  const last = parts.at(-1)!
  const ipv4 = mayEndInIpv4 && last.includes('.') ? parseIpv4(last) : undefined
  if (ipv4 !== undefined) parts.pop()
  if (!parts.every(part => /^[0-9a-fA-F]{1,4}$/.test(part))) return undefined
  const groups = parts.map(part => Number.parseInt(part, 16))
  if (ipv4 !== undefined) groups.push((ipv4[0]! << 8) | ipv4[1]!, (ipv4[2]! << 8) | ipv4[3]!)
  return groups
}

/** Formats four or sixteen octets. */
export function addressText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.')
  const groups = Array.from({ length: 8 }, (_, i) => ((bytes[2 * i]! << 8) | bytes[2 * i + 1]!).toString(16))
  const zeros = longestZeros(groups)
  if (zeros.count < 2) return groups.join(':')
  return `${groups.slice(0, zeros.at).join(':')}::${groups.slice(zeros.at + zeros.count).join(':')}`
}

function longestZeros(groups: readonly string[]): { at: number; count: number } {
  let best = { at: 0, count: 0 }
  for (let at = 0, count = 0; at < groups.length; at++) {
    count = groups[at] === '0' ? count + 1 : 0
    if (count > best.count) best = { at: at - count + 1, count }
  }
  return best
}

/**
 * Returns the network that limits count `address` under: the /56 for IPv6 (about one customer), the /24 or /32 for
 * IPv4. IPv4-mapped addresses (RFC 4291 §2.5.5.2) count as IPv4. An invalid address is returned unchanged.
 */
export function networkOf(address: string, ipv4Bits: 24 | 32): string {
  const text = /^::ffff:(?=\d+\.)/i.test(address) ? address.slice(7) : address
  const ipv4 = parseIpv4(text)
  if (ipv4 !== undefined) return ipv4Bits === 32 ? text : `${addressText(ipv4.fill(0, 3))}/24`
  // A link-local address has a zone index, which names an interface of this machine.
  const ipv6 = parseIpv6(text.replace(/%.*$/, ''))
  return ipv6 === undefined ? address : `${addressText(ipv6.fill(0, 7))}/56`
}

/** Networks whose addresses mean another machine elsewhere (RFC 1918, RFC 6598, RFC 4193). */
export function isPrivateAddress(address: string): boolean {
  return /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd])/i.test(
    address,
  )
}

export interface IpNetwork {
  readonly octets: Uint8Array
  readonly bits: number
}

/** Reads an address, or a network such as `192.0.2.0/24`. Returns undefined for any other text. */
export function parseIpNetwork(text: string): IpNetwork | undefined {
  const [, address = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  const octets = parseIpv4(address) ?? parseIpv6(address)
  const bits = Number(length ?? 8 * (octets?.length ?? 0))
  return octets === undefined || bits > 8 * octets.length ? undefined : { octets, bits }
}

/** Treats IPv4-mapped addresses as IPv4. Returns false for an invalid address. */
export function isInNetworks(address: string, networks: readonly IpNetwork[]): boolean {
  const own = parseIpv4(address.replace(/^::ffff:/i, '')) ?? parseIpv6(address)
  return networks.some(
    ({ octets, bits }) =>
      own?.length === octets.length &&
      octets.every((octet, i) => (octet ^ own[i]!) >> Math.min(8, Math.max(0, 8 * (i + 1) - bits)) === 0),
  )
}
