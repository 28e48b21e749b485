// What can stand between visitors and a running edge on a test bed. Each function returns another that ends the fault.

import { execFileSync, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Testbed } from './testbed.ts'

type Undo = () => void

/** Port at which nginx gets the connections for a port of the edge. */
export const frontPort = (port: number): number => 18_000 + port

function run(bed: Testbed, machine: number, words: readonly string[], input = ''): void {
  const [program, ...inside] = bed.inside(machine)
  execFileSync(program!, [...inside, ...words], { input })
}

function addRules(bed: Testbed, machine: number, chains: readonly string[]): Undo {
  const text = chains.map((chain, i) => `chain c${i} {\n${chain}\n}\n`).join('')
  run(bed, machine, ['nft', '-f', '-'], `table ip fault {\n${text}}\n`)
  return () => run(bed, machine, ['nft', 'delete table ip fault'])
}

/** Drops the TCP and UDP packets that other machines send to these ports. */
export function closePorts(bed: Testbed, machine: number, ports: readonly number[]): Undo {
  const rule = `iifname != lo meta l4proto { tcp, udp } th dport { ${ports.join()} } drop`
  return addRules(bed, machine, [`type filter hook input priority 0\n${rule}`])
}

/** Drops the UDP packets that other machines send to this port. */
export function closeUdpPort(bed: Testbed, machine: number, port: number): Undo {
  return addRules(bed, machine, [`type filter hook input priority 0\niifname != lo udp dport ${port} drop`])
}

/** Drops the TCP packets that the machine sends to this port of the hub. */
export function blockOutgoing(bed: Testbed, machine: number, port: number): Undo {
  return addRules(bed, machine, [
    `type filter hook output priority 0\nip daddr ${bed.hub} tcp dport ${port} drop`,
  ])
}

/** Drops all packets between two machines. */
export function breakRoute(bed: Testbed, a: number, b: number): Undo {
  const drop = (at: number, from: number): Undo =>
    addRules(bed, at, [`type filter hook input priority 0\nip saddr ${bed.address(from)} drop`])
  const undos = [drop(a, b), drop(b, a)]
  return () => {
    for (const undo of undos) undo()
  }
}

/** Drops a random share of the packets between two groups of machines, in each direction. */
export function losePackets(bed: Testbed, a: readonly number[], b: readonly number[], percent: number): Undo {
  const drop = (at: number, from: readonly number[]): Undo => {
    const rule = `ip saddr { ${from.map(one => bed.address(one))} } numgen random mod 100 < ${percent} drop`
    return addRules(bed, at, [`type filter hook input priority 0\n${rule}`])
  }
  const undos = [...a.map(at => drop(at, b)), ...b.map(at => drop(at, a))]
  return () => {
    for (const undo of undos) undo()
  }
}

/** Puts nginx before the port, which answers 502 and speaks no TLS. */
export function breakFront(bed: Testbed, machine: number, port: number, folder: string): Undo {
  return addFront(bed, machine, [port], folder, `server { listen ${frontPort(port)}; return 502; }`)
}

/** Puts nginx before the ports, with `http` in that block of its configuration. Earlier connections are reset. */
export function addFront(
  bed: Testbed,
  machine: number,
  ports: readonly number[],
  folder: string,
  http: string,
): Undo {
  const file = join(folder, `front-${machine}.conf`)
  const server = `http { access_log off; ${http} }`
  writeFileSync(file, `daemon off; master_process off; pid ${file}.pid; events {} ${server}`)
  const [program, ...inside] = bed.inside(machine)
  const front = spawn(program!, [...inside, 'nginx', '-e', 'stderr', '-c', file], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const redirects = ports.map(port => `iifname != lo tcp dport ${port} redirect to :${frontPort(port)}`)
  const removeRules = addRules(bed, machine, [
    `type nat hook prerouting priority dstnat\n${redirects.join('\n')}`,
    `type filter hook input priority 0\niifname != lo tcp dport { ${ports.join()} } reject with tcp reset`,
  ])
  return () => {
    front.kill('SIGKILL')
    removeRules()
  }
}

/** Limits what the machine sends, with a queue of half a second. */
export function throttle(bed: Testbed, machine: number, kbitPerS: number, only?: 'tcp'): Undo {
  const device = `dev ${bed.inside(machine).at(-1)}`
  const commands = [
    `qdisc add ${device} root handle 1: htb`,
    `class add ${device} parent 1: classid 1:1 htb rate ${kbitPerS}kbit quantum 1500`,
    `qdisc add ${device} parent 1:1 tbf rate ${kbitPerS}kbit burst 4kb latency 500ms`,
    `filter add ${device} parent 1: protocol ip u32 match ${only ? 'ip protocol 6 0xff' : 'u32 0 0'} flowid 1:1`,
  ]
  run(bed, machine, ['tc', '-batch', '-'], `${commands.join('\n')}\n`)
  return () => run(bed, machine, `tc qdisc del ${device} root`.split(' '))
}
