// Finds the programs that have a port which a resolver or an edge needs, and says how to stop each one.

import { readFile } from 'node:fs/promises'
import { Fault } from '../../../base/fault.ts'
import { propertyOf, runProgram } from '../upgrade/run-program.ts'
import { resolverUnit } from './systemd-unit.ts'

interface Holder {
  /** At most 15 characters. Empty if the process is not visible. */
  readonly program: string
  readonly pid: string
}

/** `sockets` is the output of `ss -Hlnp`. Servers at other addresses, as of systemd-resolved or libvirt, may stay. */
export function holdersIn(sockets: string, addresses: readonly string[]): Holder[] {
  const wildcards = ['*', '0.0.0.0', ...(addresses.some(address => address.includes(':')) ? ['::'] : [])]
  return sockets.split('\n').flatMap(line => {
    const address = /\s\[?([\da-f.:*]+?)\]?(?:%\S+)?:\d+\s/.exec(line)?.[1]
    if (address === undefined || ![...wildcards, ...addresses].includes(address)) return []
    const [, program = '', pid = ''] = /users:\(\("(.*?)",pid=(\d+)/.exec(line) ?? []
    return { program, pid }
  })
}

const serviceIn = (groups: string): string => /\/system\.slice\/([^/\n]+)\.service$/m.exec(groups)?.[1] ?? ''

/** `groups` is the content of /proc/PID/cgroup. A service such as cron or ssh may only have started the program. */
export function stopHint({ program, pid }: Holder, groups: string, isMainProcess: boolean): string {
  const service = serviceIn(groups)
  const container = /docker[-/]([\da-f]{12})/.exec(groups)?.[1]
  if (program === 'systemd-resolve')
    return 'Remove DNSStubListenerExtra from its settings, and run `sudo systemctl restart systemd-resolved`.'
  if (service === 'NetworkManager')
    return 'Remove dns=dnsmasq from the settings of NetworkManager, and run `sudo systemctl reload NetworkManager`.'
  if (service === 'inxt-edge') return 'The edge of this server needs the port, so choose another machine.'
  if (container !== undefined) return `Stop it with \`sudo docker stop ${container}\`.`
  if (program === 'docker-proxy')
    return 'Find its container with `sudo docker ps`, and use `sudo docker stop`.'
  if (program === '' || pid === '1') return 'Stop what `sudo ss -lnptu` or `systemctl list-sockets` shows.'
  if (service !== '' && (isMainProcess || service.toLowerCase().startsWith(program.toLowerCase())))
    return `Stop it with \`sudo systemctl disable --now ${service}\`.`
  return `Stop it with \`sudo kill ${pid}\`.`
}

/** Returns each program that has the port, with its name and a hint how to stop it. Fault tool/missing. */
export async function findHolders(
  port: number,
  protocols: readonly ('tcp' | 'udp')[],
  addresses: readonly string[],
) {
  const args = ['ss', '-Hlnp', ...protocols.map(name => `--${name}`), `sport = :${port}`]
  const sockets = await runProgram(args).catch(({ message }: Fault) => {
    throw new Fault('tool/missing', message, { hint: 'Install the package iproute2.' })
  })
  const described = holdersIn(sockets, addresses).map(async holder => {
    const groups = await readFile(`/proc/${holder.pid}/cgroup`, 'utf8').catch(() => '')
    const service = serviceIn(groups)
    const isMainProcess = service !== '' && (await propertyOf(service, 'MainPID')) === holder.pid
    // Node.js names its process after the first thread.
    const name = holder.program.replace(/^(node-)?MainThread$/, 'a Node.js program') || 'another program'
    return { program: holder.program, name, service, hint: stopHint(holder, groups, isMainProcess) }
  })
  return Promise.all(described)
}

/** Faults: net/port-taken, tool/missing. */
export async function requireFreePort(
  port: number,
  protocols: readonly ('tcp' | 'udp')[],
  addresses: readonly string[],
): Promise<void> {
  const holder = (await findHolders(port, protocols, addresses)).find(
    ({ service }) => service !== resolverUnit,
  )
  if (holder === undefined) return
  throw new Fault('net/port-taken', `port ${port} is in use by ${holder.name}`, {
    meaning: 'The resolver needs this port. Nothing was changed.',
    hint: `${holder.hint} Then run this command again.`,
  })
}
