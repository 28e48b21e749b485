// Reads the leases of DHCP servers: dnsmasq (also in Pi-hole and OpenWrt), ISC dhcpd, and Kea's CSV files.

import { addressText, parseIpv4, parseIpv6 } from '../base/ip-address.ts'
import type { Work } from '../base/work-in-steps.ts'

type Fields = readonly [address: string | undefined, name: string | undefined]

const nameLengthMax = 63

/** Removes control characters and those that change the direction of text. */
export function deviceName(text: string): string {
  const printable = text.slice(0, 4 * nameLengthMax).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '')
  return [...printable.replace(/\.$/, '').trim()].slice(0, nameLengthMax).join('')
}

/** Returns the name in the last lease of each IP address, even if that has expired. A name may be empty. */
export function* parseLeases(text: string): Work<Map<string, string>> {
  const leases = new Map<string, string>()
  const lines = text.split(/\r?\n/)
  const read = text.startsWith('address,')
    ? keaLeases
    : /^lease \S+ \{/m.test(text)
      ? iscLeases
      : dnsmasqLeases
  for (const [address = '', name = ''] of read(lines)) {
    const octets = parseIpv4(address) ?? parseIpv6(address)
    if (octets !== undefined) leases.set(addressText(octets), deviceName(name))
    yield
  }
  return leases
}

/** A line has the expiry, the MAC address (for IPv6, a number), the IP address, and the name or `*`. */
function* dnsmasqLeases(lines: readonly string[]): Iterable<Fields> {
  for (const line of lines) {
    const [expiry = '', , address, name] = line.trim().split(/\s+/, 4)
    if (/^\d+$/.test(expiry)) yield [address, name === '*' ? '' : name]
  }
}

function* iscLeases(lines: readonly string[]): Iterable<Fields> {
  let address = ''
  let name = ''
  for (const line of lines) {
    const start = /^lease (\S+) \{/.exec(line)
    if (start !== null) [address, name] = [start[1]!, '']
    const quoted = /^\s*client-hostname "(.*)";/.exec(line)?.[1]
    if (quoted !== undefined) name = withoutEscapes(quoted)
    if (!line.startsWith('}')) continue
    yield [address, name]
    address = ''
  }
}

/** dhcpd writes octets outside ASCII as a backslash and three octal digits. */
function withoutEscapes(quoted: string): string {
  const octets = quoted.replace(/\\(?:([0-3][0-7]{2})|(.))/g, (_, octal, other) =>
    octal === undefined ? other : String.fromCharCode(Number.parseInt(octal, 8)),
  )
  return Buffer.from(octets, 'latin1').toString()
}

/** The first line names the columns. */
function* keaLeases([head = '', ...rows]: readonly string[]): Iterable<Fields> {
  const nameAt = head.split(',').indexOf('hostname')
  for (const row of rows) {
    const cells = row.split(',')
    yield [cells[0], cells[nameAt]?.replaceAll('&#x2c', ',')]
  }
}
