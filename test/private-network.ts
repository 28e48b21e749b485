// Moves a process into a network namespace that has only loopback, and into a mount namespace of its own.
//
// No packet of a test can then leave the machine, and tests cannot take each other's ports. The kernel removes all
// addresses, routes, mounts and further namespaces of a test with its last process. This needs root.

import { spawnSync } from 'node:child_process'
import { readdirSync, readlinkSync } from 'node:fs'
import { networkInterfaces } from 'node:os'

/** `ip netns` keeps the names of namespaces in /run/netns. */
const setUp = 'ip link set lo up && mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns && exec "$@"'
const unshare = ['unshare', '--net', '--mount', 'sh', '-c', setUp, 'sh']
/** The variable holds a process id, because children inherit it and do not own the namespace. */
const isOwner = process.env['INXT_NETWORK_OWNER'] === `${process.pid}`

/**
 * Starts this program again in new namespaces, with the same process id. Call it before the program does anything else.
 * It returns in the restarted program, and with false where namespaces cannot be made.
 */
export function enterPrivateNetwork(): boolean {
  if (isOwner) return true
  if (process.getuid?.() !== 0 || spawnSync('env', [...unshare, 'true']).status !== 0) return false
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...process.env, INXT_NETWORK_OWNER: `${process.pid}` }
  return process.execve!('/usr/bin/env', ['env', ...unshare, ...program], env)
}

/** Whether the only interfaces are loopback and those of test beds. */
export function isNetworkPrivate(): boolean {
  return Object.keys(networkInterfaces()).every(name => /^(lo$|bed\d)/.test(name))
}

/** Returns a command that runs in the network of the test runner. Only npm and apt need that, for their registries. */
export function withRegistries(program: string, words: readonly string[]): [string, string[]] {
  return isOwner
    ? ['nsenter', [`--net=/proc/${process.ppid}/ns/net`, program, ...words]]
    : [program, [...words]]
}

/** Returns the ids of the other processes in the namespace that this process made. It has started all of them. */
export function processesInPrivateNetwork(): number[] {
  if (!isOwner) return []
  const own = networkOf(process.pid)
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger)
  return pids.filter(pid => pid !== process.pid && networkOf(pid) === own)
}

export function endProcesses(pids: Iterable<number>): void {
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGTERM')
      // A test may have stopped the process.
      process.kill(pid, 'SIGCONT')
    } catch {
      // The process has ended already.
    }
  }
}

function networkOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`)
  } catch {
    return undefined
  }
}
