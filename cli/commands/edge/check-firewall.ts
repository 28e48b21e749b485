// Names the ports of a server that ufw, firewalld or iptables keeps closed. Connections from the machine itself pass,
// so an only server has no other way to notice. The result is a warning, because rules that are not read may open them.

import { execFile } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { promisify } from 'node:util'
import { isInContainer } from '../../../base/io/in-container.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import {
  type Checks,
  notApplicable,
  notChecked,
  ok,
  orElse,
  warning,
} from '../../../client/checks/check-result.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { publicPorts } from '../../../config/public-ports.ts'

/** Resolves to the output, to '' if the program is missing or its service is stopped, and else to undefined. */
type Read = (program: string, ...args: string[]) => Promise<string | undefined>

/** 36 and 252 are the exit codes of firewall-cmd without D-Bus and without its service. */
const codesOfAbsence = ['ENOENT', 36, 252]

/** Other users may not read the rules, and a container has the firewall of its host. */
const mayReadRules = (): boolean => process.getuid?.() === 0 && !isInContainer()

const readOutput: Read = (program, ...args) =>
  promisify(execFile)(program, args, { timeout: 15_000, env: { ...process.env, LC_ALL: 'C' } }).then(
    ({ stdout }) => stdout.trim(),
    ({ code }) => (codesOfAbsence.includes(code) ? '' : undefined),
  )

interface Firewall {
  readonly name: string
  /** `port` has the form `53/udp`. */
  opens(port: string): boolean
  commandFor(ports: readonly string[]): string
}

interface Unreadable {
  readonly failedCommand: string
}

/** Returns a result for each active firewall. */
export async function checkFirewall(
  settings: Settings,
  read = readOutput,
  mayRead = mayReadRules(),
): Promise<Checks> {
  if (settings['edge.address'].startsWith('127.')) return notApplicable
  const device = await deviceTowards(settings['edge.address'])
  const hasIpv6 = settings['edge.ipv6'] !== ''
  return checkFirewallPorts(portsOf(settings), { owner: 'the edge', device, hasIpv6 }, read, mayRead)
}

/** `ports` have the form `53/udp`, and `device` is the interface of the clients. */
export async function checkFirewallPorts(
  ports: readonly string[],
  { owner, device, hasIpv6 }: { owner: string; device: string | undefined; hasIpv6: boolean },
  read = readOutput,
  mayRead = mayReadRules(),
): Promise<Checks> {
  const firewalls = await Promise.all([readUfw(read, device, hasIpv6), readFirewalld(read, device)])
  // Both write rules of iptables themselves.
  if (firewalls.every(one => one === undefined))
    for (const program of hasIpv6 ? ['iptables', 'ip6tables'] : ['iptables'])
      firewalls.push(await readIptables(read, program, device))
  const results = firewalls
    .filter(one => one !== undefined)
    .flatMap(firewall => {
      if ('failedCommand' in firewall)
        return mayRead
          ? notChecked(
              'firewall',
              'its rules cannot be read',
              `\`sudo ${firewall.failedCommand}\` shows why.`,
            )
          : []
      const { name, opens, commandFor } = firewall
      const closed = ports.filter(port => !opens(port))
      if (closed.length === 0) return ok('firewall', `${name} opens the ports of ${owner}`)
      return warning(
        'firewall',
        `${name} does not open ${closed.join(', ')}`,
        `Run \`${commandFor(closed)}\`.`,
      )
    })
  return orElse(results, notApplicable)
}

function portsOf(settings: Settings): string[] {
  const dns = settings['dns.port']
  const overlay = settings['overlay.port']
  const { httpPort: http, httpsPort: https } = publicPorts(settings)
  const tcp = [dns, http, https, overlay, settings['dns.tlsPort'], settings['dns.httpsPort']]
  const udp = [dns, overlay, settings['http.http3Front'] === '' ? 0 : https]
  return Object.entries({ tcp, udp }).flatMap(([protocol, ports]) =>
    ports.filter(port => port !== 0).map(port => `${port}/${protocol}`),
  )
}

/** Returns the interface that has the address, or that leads to the router with it. */
async function deviceTowards(address: string): Promise<string | undefined> {
  const own = await addressTowards(address)
  return Object.entries(networkInterfaces()).find(([, all]) => all?.some(one => one.address === own))?.[0]
}

/** `list` has a form such as `53`, `80,443/tcp`, `4000:4010/udp` or `4000-4010/udp`. */
function covers(list: string, port: string): boolean {
  const [number, protocol] = port.split('/')
  const [ranges = '', only = protocol] = list.split('/')
  return (
    only === protocol &&
    ranges.split(',').some(range => {
      const [first, last = first] = range.split(/[:-]/)
      return Number(first) <= Number(number) && Number(number) <= Number(last)
    })
  )
}

async function readUfw(
  read: Read,
  device: string | undefined,
  hasIpv6: boolean,
): Promise<Firewall | Unreadable | undefined> {
  const status = await read('ufw', 'status', 'verbose')
  if (status === undefined) return { failedCommand: 'ufw status' }
  if (!/^Status: active$/m.test(status)) return undefined
  const rules = [...status.matchAll(/^(\S.*?) +(ALLOW|LIMIT|DENY|REJECT) IN +(\S+)/gm)]
    .map(([, to = '', action, from = '']) => ({
      lists: to.replace(/\(.*\)/, '').split(' '),
      on: / on (\S+)/.exec(to)?.[1] ?? device,
      allows: action === 'ALLOW' || action === 'LIMIT',
      isForAll: from.startsWith('Anywhere'),
      isIpv6: /\(v6\)|:\w*:/.test(`${to} ${from}`),
    }))
    .filter(({ on }) => on === device)
  // A port that is open to some sources was limited on purpose. Other rules for some sources say nothing of visitors.
  const ruleFor = (port: string, family: boolean) =>
    rules.find(({ lists, allows, isForAll, isIpv6 }) => {
      if (!isForAll) return allows && lists.some(list => covers(list, port))
      return isIpv6 === family && lists.some(list => covers(list.replace('Anywhere', '1:65535'), port))
    })
  const families = hasIpv6 ? [false, true] : [false]
  return {
    name: 'ufw',
    opens: port =>
      families.every(family => ruleFor(port, family)?.allows ?? /^Default: allow \(incoming/m.test(status)),
    commandFor(ports) {
      // The first matching rule decides.
      const verb = ports.some(port => ruleFor(port, false)?.allows === false) ? 'prepend allow' : 'allow'
      return numbersByProtocol(ports)
        .map(([protocol, numbers]) => `sudo ufw ${verb} ${numbers}/${protocol}`)
        .join(' && ')
    },
  }
}

async function readFirewalld(
  read: Read,
  device: string | undefined,
): Promise<Firewall | Unreadable | undefined> {
  const ask = (...args: string[]) => read('firewall-cmd', ...args)
  const state = await ask('--state')
  if (state === undefined) return { failedCommand: 'firewall-cmd --state' }
  if (state !== 'running') return undefined
  const zone =
    (device && (await ask(`--get-zone-of-interface=${device}`))) || (await ask('--get-default-zone'))
  const listing = await ask(`--zone=${zone}`, '--list-all')
  if (!listing) return { failedCommand: 'firewall-cmd --list-all' }
  const field = (text: string, name: string): string[] =>
    RegExp(`^ +${name}:(.*)`, 'm').exec(text)?.[1]?.match(/\S+/g) ?? []
  const lists = field(listing, 'ports')
  for (const service of field(listing, 'services')) {
    const info = await ask(`--info-service=${service}`)
    if (info === undefined) return { failedCommand: `firewall-cmd --info-service=${service}` }
    lists.push(...field(info, 'ports'))
  }
  for (const [, range, protocol] of listing.matchAll(/ port port="([\d-]+)" protocol="(\w+)".* accept/g))
    lists.push(`${range}/${protocol}`)
  return {
    name: 'firewalld',
    opens: port => field(listing, 'target')[0] === 'ACCEPT' || lists.some(list => covers(list, port)),
    commandFor(ports) {
      const added = ports.map(port => `--add-port=${port}`).join(' ')
      return `sudo firewall-cmd --permanent --zone=${zone} ${added} && sudo firewall-cmd --reload`
    },
  }
}

/** The parts of a rule that `readIptables` understands. Any other one limits the rule to some packets. */
const knownParts = /^-A \S+| -j .*| --comment (".*"|\S+)| (-[imp]|--dports?|--(ct)?state) \S+/g

async function readIptables(
  read: Read,
  program: string,
  device: string | undefined,
): Promise<Firewall | Unreadable | undefined> {
  const listing = await read(program, '-S')
  if (listing === undefined) return { failedCommand: `${program} -S` }
  if (!/^-(P INPUT|A INPUT.* -j) (DROP|REJECT)/m.test(listing)) return undefined
  const targetIn = (chain: string, port: string): string | undefined => {
    for (const rule of listing.split('\n').filter(line => line.startsWith(`-A ${chain} `))) {
      const part = (flag: string) => RegExp(` ${flag} (\\S+)`).exec(rule)?.[1]
      const [target = '', ports] = [part('-j'), part('--dports?')]
      if (!covers(`${ports ?? '1:65535'}/${part('-p') ?? port.slice(-3)}`, port)) continue
      if ((part('-i') ?? device) !== device || part('--(?:ct)?state')?.includes('NEW') === false) continue
      // A port that is open to some sources was limited on purpose.
      if (rule.replace(knownParts, '') !== '' && !(ports && target === 'ACCEPT')) continue
      if (target === 'RETURN') return undefined
      const final = ['ACCEPT', 'DROP', 'REJECT'].includes(target) ? target : targetIn(target, port)
      if (final !== undefined) return final
    }
    return undefined
  }
  return {
    name: program,
    opens: port => (targetIn('INPUT', port) ?? /^-P INPUT (\w+)/m.exec(listing)?.[1]) === 'ACCEPT',
    commandFor(ports) {
      const rules = numbersByProtocol(ports).map(
        ([protocol, numbers]) =>
          `sudo ${program} -I INPUT -p ${protocol} -m multiport --dports ${numbers} -j ACCEPT`,
      )
      return [...rules, 'sudo netfilter-persistent save'].join(' && ')
    },
  }
}

function numbersByProtocol(ports: readonly string[]): [string, number[]][] {
  const groups = Map.groupBy(ports, port => port.slice(-3))
  return Array.from(groups, ([protocol, some]) => [protocol, some.map(port => Number.parseInt(port, 10))])
}
