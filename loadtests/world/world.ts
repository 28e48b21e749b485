// Hosts in cities, on a test bed. Their addresses are public ones that the country database places in their countries.
// The root and the zone example.org are at the hub, without delay, as their anycast servers are near everybody.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { commandPrefixes } from '../../test/bed/open-network.ts'
import { type OutsideWorld, openOutsideWorld } from '../../test/bed/outside-world.ts'
import { type AccessLink, openTestbed, type Testbed } from '../../test/bed/testbed.ts'
import { temporaryFolder } from '../../test/harness/place.ts'
import { type Started, startProcess } from '../../test/harness/processes.ts'
import { prioritiseRelay } from '../pages/machines.ts'
import { type City, countryOf, type RoundTrips } from './cities.ts'
import { type CountryNetwork, dotted } from './country-networks.ts'

export interface HostPlan {
  /** Unique within the city. */
  readonly role: string
  readonly city: City
  /** Hosts of one provider in one city share a /16. Default: a /16 of its own. */
  readonly provider?: string
  /** Each address is in a /24 of its own. Default: 1. */
  readonly addressCount?: number
  /** Default: no further delay, and no limit of bandwidth. */
  readonly link?: AccessLink
}

export interface Host extends HostPlan {
  readonly machine: number
  readonly address: string
  readonly addresses: readonly string[]
  readonly folder: string
  /** Prefix for every command on the host, which has its own home folder. */
  readonly inside: readonly string[]
}

export interface Geography {
  readonly roundTrips: RoundTrips
  readonly networks: readonly CountryNetwork[]
}

export interface World extends Geography {
  readonly bed: Testbed
  /** The root and example.org. Here, `setRecords` keeps the earlier records. */
  readonly outside: OutsideWorld
  readonly folder: string
  /** Ends before the bed. */
  readonly stack: AsyncDisposableStack
  /** Texts for `--logs`, by file name. */
  readonly logs: Map<string, () => string | Promise<string>>
  inside(machine: number): readonly string[]
  host(role: string, city: City): Host
  /** Returns the round trip with both access links. */
  roundTripMs(from: Host, address: string): number
  /** Writes a file into the folder of the host, and returns its path. */
  write(host: Host, name: string, content: string | Buffer): Promise<string>
  /** Starts a program that ends with the world. */
  start(host: Host, ...command: string[]): Started
  /** Kills all processes of the host. The kernel then refuses connections. */
  kill(host: Host): void
  /** Drops all packets between the host and the others, or passes them again. */
  setSilent(host: Host, isSilent: boolean): Promise<void>
}

export async function openWorld(
  geography: Geography,
  wanted: readonly HostPlan[],
  stack: AsyncDisposableStack,
): Promise<World> {
  const { roundTrips, networks } = geography
  // The first host runs the resolver of the servers and of the certificate authority.
  const plans: readonly HostPlan[] = [{ role: 'outside', city: wanted[0]!.city }, ...wanted]
  const addresses = assignAddresses(plans, networks)
  const folder = await temporaryFolder('world', stack)
  const rtts = plans.map(a => plans.map(b => (a === b ? 0 : roundTrips.between(a.city, b.city))))
  const bed = stack.adopt(await openTestbed(rtts, addresses), opened => opened.close())
  stack.use(prioritiseRelay(bed))
  const outside = keepingRecords(await openOutsideWorld(bed, 1, folder))
  const inside = await commandPrefixes(bed, outside, folder)
  const hosts = plans.map(
    (plan, i): Host => ({
      ...plan,
      machine: i + 1,
      address: addresses[i]![0]!,
      addresses: addresses[i]!,
      folder: join(folder, `${plan.role}-${plan.city.replaceAll(' ', '')}`),
      inside: inside(i + 1),
    }),
  )
  for (const { machine, link } of hosts) {
    if (link !== undefined) await bed.shape(machine, link, machine)
    // The default of Linux, which the bed turns off.
    execFileSync('env', [...bed.inside(machine), 'sysctl', 'net.ipv4.tcp_slow_start_after_idle=1'])
  }
  const find = (what: string, isWanted: (host: Host) => boolean): Host =>
    hosts.find(isWanted) ?? assert.fail(`the world has no host ${what}`)
  const silent = new Set<number>()
  return {
    ...geography,
    bed,
    outside,
    folder,
    stack,
    logs: new Map(),
    inside,
    host: (role, city) => find(`${role} in ${city}`, host => host.role === role && host.city === city),
    roundTripMs(from, address) {
      const to = find(`at ${address}`, host => host.addresses.includes(address))
      return roundTrips.between(from.city, to.city) + (from.link?.rttMs ?? 0) + (to.link?.rttMs ?? 0)
    },
    async write(host, name, content) {
      const path = join(host.folder, name)
      await mkdir(dirname(path), { recursive: true })
      await writeFile(path, content)
      return path
    },
    start: (host, ...command) =>
      stack.use(startProcess([...host.inside, ...command], { cwd: folder, stopSignal: 'SIGKILL' })),
    kill(host) {
      for (const pid of bed.processes(host.machine)) process.kill(pid, 'SIGKILL')
    },
    setSilent({ machine }, isSilent) {
      if (isSilent) silent.add(machine)
      else silent.delete(machine)
      return bed.partition(Array.from(silent, one => [one]))
    },
  }
}

function assignAddresses(plans: readonly HostPlan[], networks: readonly CountryNetwork[]): string[][] {
  const unused = Map.groupBy(
    networks.filter(({ prefixBits }) => prefixBits <= 16),
    ({ country }) => country,
  )
  const lastSubnets = new Map<string, number>()
  return plans.map(({ role, city, provider = role, addressCount = 1 }) =>
    Array.from({ length: addressCount }, () => {
      const key = `${provider} ${city}`
      const last = lastSubnets.get(key) ?? unused.get(countryOf(city))?.shift()?.first
      assert.ok(last !== undefined, `the country database has too few large networks for ${city}`)
      lastSubnets.set(key, last + 256)
      return dotted(last + 256 + 10)
    }),
  )
}

function keepingRecords(outside: OutsideWorld): OutsideWorld {
  const all: string[] = []
  let written = Promise.resolve()
  return {
    ...outside,
    setRecords(records) {
      all.push(...records)
      written = written.then(() => outside.setRecords(all))
      return written
    },
  }
}
