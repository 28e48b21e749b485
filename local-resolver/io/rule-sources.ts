// The lists and lines that the settings name: for all clients, or for one entry of `clients`.

import { Fault } from '../../base/fault.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import type { Client, Schedule } from '../api/settings.ts'
import type { ListSource } from '../filter/io/block-list-files.ts'
import type { ResolverSettings } from '../resolver-settings.ts'

export interface RuleSources {
  readonly rules: readonly ListSource[]
  readonly lists: readonly ListSource[]
  readonly services: readonly string[]
  readonly schedules: readonly {
    readonly name: string
    readonly schedule: Schedule
    readonly rules: readonly ListSource[]
  }[]
  readonly safeSearch: boolean
}

/** Without `client`, returns the common sources. */
export function ruleSources(settings: ResolverSettings, client?: Client): RuleSources {
  const { rules, block, unblock = [], blockServices = [], schedules = [], safeSearch } = client ?? settings
  const owner = client === undefined ? '' : ` of ${client.name}`
  const lists = [...files('block', block), ...files('unblock', unblock)]
  return {
    rules: inline('block', `rules${owner}`, rules),
    lists: client === undefined ? [...files('hosts', settings.hosts), ...lists, ...records(settings)] : lists,
    services: blockServices,
    schedules: schedules.map((schedule, i) => {
      const name = `schedule ${i + 1}${owner} (${schedule.from} to ${schedule.to})`
      return { name, schedule, rules: inline('block', name, schedule.rules ?? []) }
    }),
    safeSearch: safeSearch === true,
  }
}

export const isHostsLine = (line: string): boolean => isIpAddress(line.trim().split(/\s/)[0]!)

function records({ records, localRecords }: ResolverSettings): ListSource[] {
  localRecords.forEach(requireAddressFirst)
  // Each reader gets all lines, so that it counts them as the user does.
  const hostsLines = localRecords.map(line => (isHostsLine(line) ? line.replaceAll(',', ' ') : ''))
  const zoneLines = localRecords.map(line => (isHostsLine(line) ? '' : line.trim()))
  return [
    ...files('records', records),
    ...inline('hosts', 'localRecords', hostsLines),
    ...inline('records', 'localRecords', zoneLines),
  ]
}

/** The reader of zone files would take the address in `nas.lan 192.168.1.9` for a TTL. */
function requireAddressFirst(line: string, index: number): void {
  const [, name = '', address = ''] = /^([\w*][\w.-]*)\s+(\S+)$/.exec(line.trim()) ?? []
  if (/^\d+(\.\d+){3}$/.test(name) && !isIpAddress(name))
    throw new Fault('config/invalid', `localRecords:${index + 1}: ${name} is not an IP address`)
  if (!isIpAddress(address) || isIpAddress(name)) return
  throw new Fault('config/invalid', `localRecords:${index + 1}: the address must come before the name`, {
    hint: `Write "${address} ${name}".`,
  })
}

function files(kind: ListSource['kind'], paths: readonly string[]): ListSource[] {
  return paths.map(file => ({ kind, file }))
}

function inline(kind: ListSource['kind'], file: string, lines: readonly string[]): ListSource[] {
  return lines.some(line => line !== '') ? [{ kind, file, text: `${lines.join('\n')}\n` }] : []
}
