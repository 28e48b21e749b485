// Reads the DNS servers and search domains that the networks of this machine offer, although the system itself queries
// the local resolver.

import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { isIP, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { promisify } from 'node:util'
import * as v from 'valibot'
import { defaultGateway } from '../../daemon/io/port-mapping.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { serversIn } from '../recursive/io/following-forwarders.ts'
import type { NetworkSource, SystemNetwork } from '../recursive/local-domains.ts'

/** Files and programs give an empty text if they are missing or fail. */
export interface System {
  readonly platform: string
  /** Returns the addresses of each interface. */
  interfaces(): Readonly<Record<string, readonly string[]>>
  textOf(file: string): Promise<string>
  run(program: string, ...words: string[]): Promise<string>
}

const realSystem: System = {
  platform: process.platform,
  interfaces: () =>
    Object.fromEntries(
      Object.entries(networkInterfaces()).map(([name, entries = []]) => [
        name,
        entries.filter(({ internal }) => !internal).map(({ address }) => address),
      ]),
    ),
  textOf: file => readFile(file, 'latin1').catch(() => ''),
  run: (program, ...words) =>
    promisify(execFile)(program, words, { timeout: 5000, windowsHide: true }).then(
      ({ stdout }) => stdout,
      () => '',
    ),
}

/** One interface, or all of them if the system does not tell them apart. */
interface Offer {
  readonly device: string
  readonly servers: readonly string[]
  readonly domains: readonly string[]
}

const resolvConf = '/etc/resolv.conf'
const uplinkFile = '/run/systemd/resolve/resolv.conf'
const routesFile = '/proc/net/route'
const serversMax = 4
const vpnDevice =
  /^(u?tun|tap|wg|ppp|ipsec|zt|cscotun|gpd|nordlynx|proton)|vpn|wireguard|wintun|tailscale|anyconnect/i
const domainPattern = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*$/

export function systemNetwork(system = realSystem): NetworkSource {
  // Containers add interfaces that have a link-local address only.
  const connected = () =>
    Object.entries(system.interfaces())
      .map(([name, addresses]) => [name, addresses.filter(one => !/^(fe80:|169\.254\.)/.test(one))] as const)
      .filter(([, addresses]) => addresses.length > 0)
  return {
    async signature() {
      const [routes, ...files] = await Promise.all([routesFile, resolvConf, uplinkFile].map(system.textOf))
      return JSON.stringify([connected(), defaultGateway(routes!), files])
    },
    async read(): Promise<SystemNetwork> {
      const devices = connected().map(([name]) => name)
      const own = Object.values(system.interfaces()).flat()
      const isOther = (server: string): boolean =>
        isIP(server) !== 0 &&
        !/^(127\.|::1$|0\.0\.0\.0$)/.test(server) &&
        !own.includes(server.replace(/%.*/, ''))
      let offers: Offer[] = []
      for (const read of readers[system.platform] ?? linuxReaders) {
        offers = (await read(system, devices))
          .map(offer => ({ ...offer, servers: offer.servers.filter(isOther).slice(0, serversMax) }))
          .filter(({ servers }) => servers.length > 0)
        if (offers.length > 0) break
      }
      const isVpn = ({ device }: Offer): boolean => vpnDevice.test(device)
      const usual = offers.filter(offer => !isVpn(offer))
      return {
        isConnected: devices.length > 0,
        // A VPN that carries all traffic leaves only its own servers.
        servers: [...new Set([...usual, ...offers].flatMap(({ servers }) => servers))].slice(0, serversMax),
        domains: offers.flatMap(offer =>
          [...new Set(offer.domains.map(text => text.replace(/^~|\.$/g, '').toLowerCase()))]
            .filter(text => domainPattern.test(text) && text !== 'local')
            .map(text => ({ domain: parseName(text), servers: offer.servers, isVpn: isVpn(offer) })),
        ),
      }
    },
  }
}

type Reader = (system: System, devices: readonly string[]) => Promise<Offer[]>

const wordsOf = (text = ''): string[] => text.split(/[\s,]+/).filter(Boolean)
const allOf = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].flatMap(([, one]) => wordsOf(one))
const searchDomains = (text: string): string[] => allOf(text, /^[ \t]*(?:search|domain)[ \t]+([^#;\n]+)/gm)

/** A link-local address needs the name of its interface. */
function scoped(server: string, device: string): string {
  return isIPv6(server) && /^fe80:/i.test(server) ? `${server.replace(/%.*/, '')}%${device}` : server
}

const fromResolved: Reader = async ({ run, textOf }) => {
  if ((await textOf(uplinkFile)) === '') return []
  const [servers, domains] = (await Promise.all([run('resolvectl', 'dns'), run('resolvectl', 'domain')])).map(
    // Long lists go on in indented lines.
    text =>
      new Map(
        Array.from(text.matchAll(/^Link \d+ \((.+?)\):(.*(?:\n[ \t].*)*)/gm), ([, name, list]) => [
          name!,
          wordsOf(list),
        ]),
      ),
  )
  return [...servers!].map(([device, list]) => ({
    device,
    servers: list.map(server => scoped(server.replace(/#.*/, ''), device)),
    domains: domains!.get(device) ?? [],
  }))
}

const fromNetworkManager: Reader = async ({ run }) => {
  // nmcli may write a backslash before each colon of a value.
  const text = (await run('nmcli', '-t', '-f', 'GENERAL,IP4,IP6', 'device', 'show')).replaceAll('\\', '')
  return text.split(/^GENERAL\.DEVICE:/m).map(part => {
    const device = part.split('\n')[0]!
    const servers = allOf(part, /^IP[46]\.DNS\[\d+\]:(.*)/gm).map(server => scoped(server, device))
    return { device, servers, domains: allOf(part, /^IP[46]\.(?:DOMAIN|SEARCHES)\[\d+\]:(.*)/gm) }
  })
}

/** The file does not say which interface a line is for, so all belong to a VPN while one is up. */
function fromFile(file: string): Reader {
  return async ({ textOf }, devices) => {
    const text = (await textOf(file)).replace(/^# before:.*$/gm, '')
    const device = devices.find(name => vpnDevice.test(name)) ?? ''
    return [{ device, servers: serversIn(text), domains: searchDomains(text) }]
  }
}

/** `inxt resolver install` has replaced the servers in the file. Most routers answer DNS. */
const fromRouter: Reader = async ({ textOf }) => {
  const text = await textOf(resolvConf)
  const router = defaultGateway(await textOf(routesFile))
  if (router === undefined) return [{ device: '', servers: serversIn(text), domains: searchDomains(text) }]
  const former = serversIn(text).filter(server => server.startsWith(router.replace(/\d+$/, '')))
  return [{ device: '', servers: [...new Set([...former, router])], domains: searchDomains(text) }]
}

/** `scutil` no longer lists the servers from DHCP once others are set, so these come from the leases. */
const fromMacos: Reader = async ({ run }, devices) => {
  const leases = await Promise.all(
    devices
      .filter(device => /^en\d/.test(device))
      .map(async device => {
        const text = await run('ipconfig', 'getpacket', device)
        const servers = allOf(text, /^domain_name_server \(.*?\): \{(.*)\}/gm)
        return { device, servers, domains: allOf(text, /^domain_(?:name|search) \(.*?\): \{?([^}\n]*)/gm) }
      }),
  )
  const others = (await run('scutil', '--dns')).split(/^resolver #\d+/m).map(part => ({
    device: /if_index\s*: \d+ \((\w+)\)/.exec(part)?.[1] ?? '',
    servers: allOf(part, /nameserver\[\d+\]\s*: (.*)/g),
    domains: allOf(part, /domain(?:\[\d+\])?\s*: (.*)/g),
  }))
  return [...leases, ...others]
}

const texts = v.nullish(v.array(v.string()), [])
const windowsAdapters = v.array(
  v.object({ Description: v.string(), DNSServerSearchOrder: texts, DNSDomain: v.nullish(v.string(), '') }),
)
const windowsQuery =
  "ConvertTo-Json @(Get-CimInstance Win32_NetworkAdapterConfiguration -Filter 'IPEnabled=True' | " +
  'Select-Object Description,DNSServerSearchOrder,DNSDomain)'

const fromWindows: Reader = async ({ run }) => {
  const text = await run('powershell.exe', '-NoProfile', '-NonInteractive', '-Command', windowsQuery)
  const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson(), windowsAdapters), text)
  return (success ? output : []).map(({ Description, DNSServerSearchOrder, DNSDomain }) => {
    return { device: Description, servers: DNSServerSearchOrder, domains: [DNSDomain] }
  })
}

const linuxReaders = [
  fromResolved,
  fromNetworkManager,
  fromFile(uplinkFile),
  fromFile(resolvConf),
  fromRouter,
]
const readers: Readonly<Record<string, readonly Reader[]>> = { darwin: [fromMacos], win32: [fromWindows] }
