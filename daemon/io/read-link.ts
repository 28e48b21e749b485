// What Linux counts about the network link of this machine (proc_net(5)). Other systems report nothing.

import { readFile, readlink } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'

export interface LinkCounters {
  /** The interface of the default route or, on a machine without one, of the edge's address. */
  readonly name: string
  /** Bytes that all programs have sent over it. */
  readonly bytes: number
  readonly segments: number
  readonly retransmitted: number
}

const readTable = (name: string): Promise<string> => readFile(`/proc/net/${name}`, 'latin1').catch(() => '')

export async function readLinkCounters(
  address: string,
  read = readTable,
  interfaces = networkInterfaces,
): Promise<LinkCounters | undefined> {
  const name =
    /^(\S+)\t0{8}(\t\w+){5}\t0{8}\t/m.exec(await read('route'))?.[1] ??
    Object.entries(interfaces()).find(([, all]) =>
      all?.some(one => one.address === address && !one.internal),
    )?.[0]
  if (name === undefined) return undefined
  const rows = `${await read('dev')}${await read('snmp')}`.split('\n').map(row => row.trim().split(/[\s:]+/))
  const [names = [], counts = []] = rows.filter(([first]) => first === 'Tcp')
  const count = (field: string): number => Number(counts[names.indexOf(field)] ?? 0)
  const bytes = rows.find(([first]) => first === name)?.[9]
  if (bytes === undefined) return undefined
  return { name, bytes: Number(bytes), segments: count('OutSegs'), retransmitted: count('RetransSegs') }
}

/** Names this boot and network namespace, within which the counters only grow. Returns undefined if unknown. */
export function readCounterScope(): Promise<string | undefined> {
  const parts = [readFile('/proc/sys/kernel/random/boot_id', 'latin1'), readlink('/proc/self/ns/net')]
  return Promise.all(parts).then(String, () => undefined)
}
