// Machines in network namespaces. Packets between them are delayed, lost or blocked as a test requires. TCP, UDP,
// libp2p and HTTP are delayed alike, and the tested program does not notice the difference to real machines.
//
// relay.py beside this file makes the namespaces and forwards the packets. However this process ends, the relay then
// removes the namespaces with all their processes. The process must be in a network namespace without a route out
// (test/private-network.ts), which can contain one bed.

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { isNetworkPrivate } from '../private-network.ts'
import { toolsMissing } from '../tools.ts'
import type { Rtts } from './matrix.ts'

/** The link between one machine and all others. */
export interface AccessLink {
  /** Added to the round trips of the matrix. */
  readonly rttMs: number
  readonly downMbps: number
  readonly upMbps: number
  /** A packet that would wait longer is dropped. */
  readonly queueMs: number
  /** Random loss in each direction. */
  readonly lossShare: number
}

/** Machines are numbered from 1; machine k has row and column k - 1 of the matrix. */
export interface Testbed {
  /** Address of the test process, reachable without delay or loss. A chain can listen here for all machines. */
  readonly hub: string
  /** The process that forwards every packet. */
  readonly relayPid: number
  address(machine: number): string
  /** Replaces the address of the machine, and returns the new one. Nothing answers at the old one. */
  renumber(machine: number): string
  /** Returns the arguments that run the following command on the machine. */
  inside(machine: number): readonly string[]
  /**
   * From now on packets pass only within a group. Machines in no group form another one. The hub reaches all.
   */
  partition(groups: readonly (readonly number[])[]): Promise<void>
  heal(): Promise<void>
  /** Pulls the machine's cable, or puts it back. Without it, not even the hub reaches the machine. */
  setLink(machine: number, state: 'up' | 'down'): void
  /** Returns the ids of the processes on the machine. */
  processes(machine: number): number[]
  /** Drops this share of the packets between machines, in steps of a thousandth. */
  lose(share: number): Promise<void>
  /** Puts the machine behind a new, empty link. `seed` selects the positions of the lost packets. */
  shape(machine: number, link: AccessLink, seed: number): Promise<void>
  /** Registers a process outside the machines that must end with the bed. */
  own(pid: number): Promise<void>
  /** Kills all processes on the machines and removes the machines. */
  close(): Promise<void>
}

/** Returns the reason why this machine cannot make a test bed, or false. */
export function testbedMissing(): false | string {
  if (process.getuid?.() !== 0) return 'needs root, for network namespaces'
  if (!existsSync('/dev/net/tun')) return 'the kernel has no /dev/net/tun'
  const missing = toolsMissing('ip', 'nft', 'python3')
  if (missing) return missing
  const name = `bed-trial-${process.pid}`
  if (spawnSync('ip', ['netns', 'add', name]).status !== 0) return 'network namespaces are not allowed here'
  const { status } = spawnSync('ip', ['netns', 'exec', name, 'nft', 'list', 'ruleset'])
  spawnSync('ip', ['netns', 'del', name])
  if (status !== 0) return 'the kernel has no nf_tables'
  return !isNetworkPrivate() && 'needs a network namespace without a route out, which `npm test` makes'
}

/**
 * Opens a bed with a machine for each row of the matrix. `chosen` replaces the addresses of each machine, for example
 * by public ones; the first is its `address`. `renumber` and `setLink` do not work with those.
 */
export async function openTestbed(rtts: Rtts, chosen: readonly (readonly string[])[] = []): Promise<Testbed> {
  const missing = testbedMissing()
  if (missing) throw new Error(`There can be no test bed: ${missing}.`)
  const words = [join(import.meta.dirname, 'relay.py'), JSON.stringify(rtts), JSON.stringify(chosen)]
  // The relay has its own process group: a Ctrl-C or kill of this one must not end it before it has cleaned up.
  const relay = spawn('python3', words, { stdio: ['pipe', 'pipe', 'inherit'], detached: true })
  const ended = once(relay, 'exit')
  const answers = createInterface({ input: relay.stdout })[Symbol.asyncIterator]()
  const answer = async (): Promise<string> => {
    const { done, value } = await answers.next()
    if (done === true) throw new Error('the relay of the test bed ended')
    return value
  }
  const send = async (command: object): Promise<void> => {
    relay.stdin.write(`${JSON.stringify(command)}\n`)
    await answer()
  }
  const { addresses, namespaces } = JSON.parse(await answer()) as Record<string, string[]>
  return {
    hub: addresses![0]!,
    relayPid: relay.pid!,
    address: machine => addresses![machine]!,
    renumber(machine) {
      const name = namespaces![machine - 1]!
      // The relay finds a machine by the last byte of an address.
      const address = addresses![machine]!.replace(/\d+(?=\.\d+$)/, third => `${Number(third) + 1}`)
      execFileSync('ip', ['-n', name, '-4', 'addr', 'flush', 'dev', name])
      execFileSync('ip', ['-n', name, 'addr', 'add', `${address}/16`, 'dev', name])
      addresses![machine] = address
      return address
    },
    inside: machine => ['ip', 'netns', 'exec', namespaces![machine - 1]!],
    partition: groups => send({ groups }),
    heal: () => send({ groups: [] }),
    setLink(machine, state) {
      const name = namespaces![machine - 1]!
      execFileSync('ip', ['-n', name, 'link', 'set', name, state])
    },
    processes(machine) {
      const listed = execFileSync('ip', ['netns', 'pids', namespaces![machine - 1]!], { encoding: 'utf8' })
      return listed.split('\n').filter(Boolean).map(Number)
    },
    lose: lossShare => send({ lossShare }),
    shape: (machine, link, seed) => send({ machine, link: { ...link, seed } }),
    own: pid => send({ own: pid }),
    async close() {
      relay.stdin.end()
      await ended
    },
  }
}
