// Hosts with network namespaces of their own, on a bridge in the namespace of a check. None has a route out.

import { execFileSync } from 'node:child_process'

export interface BridgedHost {
  readonly name: string
  readonly address: string
  /** The words before a command that runs on this host. */
  readonly inside: readonly string[]
}

function ip(commands: readonly string[], ...options: string[]): void {
  execFileSync('ip', [...options, '-batch', '-'], { input: `${commands.join('\n')}\n` })
}

export function addBridge(bridge: string, address: string): void {
  ip([`link add ${bridge} type bridge`, `address add ${address}/24 dev ${bridge}`, `link set ${bridge} up`])
}

export function addHost(bridge: string, name: string, address: string): BridgedHost {
  ip([
    `netns add ${name}`,
    `link add ${name} type veth peer name eth0 netns ${name}`,
    `link set ${name} master ${bridge} up`,
  ])
  ip(['link set lo up', `address add ${address}/24 dev eth0`, 'link set eth0 up'], '-netns', name)
  // `ip netns exec` would hide the control groups.
  return { name, address, inside: ['nsenter', `--net=/run/netns/${name}`] }
}
