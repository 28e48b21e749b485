// Measures the memory that this process and its children can still take: that of the machine, or less if a cgroup
// limits it (cgroups(7)). `process.availableMemory()` counts a cgroup's page cache as used, and so tends to zero.

import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { dirname, join } from 'node:path/posix'
import type { MemoryState } from '../process-memory.ts'

const versions = [
  {
    line: /^\d+:memory:(\/.*)$/m,
    mount: '/sys/fs/cgroup/memory',
    limits: ['memory.limit_in_bytes'],
    usage: 'memory.usage_in_bytes',
    reclaimable: /^total_(?:in)?active_file (\d+)/gm,
  },
  {
    line: /^0::(\/.*)$/m,
    mount: '/sys/fs/cgroup',
    limits: ['memory.max', 'memory.high'],
    usage: 'memory.current',
    reclaimable: /^(?:(?:in)?active_file|slab_reclaimable) (\d+)/gm,
  },
]

/** Without /proc, the free memory is infinite: other systems report none while their page cache is full. */
export function measureMemory(read = readOrEmpty): MemoryState {
  const machineBytes = totalmem()
  let totalBytes = machineBytes
  let freeBytes = 1024 * Number(/^MemAvailable:\s+(\d+)/m.exec(read('/proc/meminfo'))?.[1] ?? Infinity)
  const groups = read('/proc/self/cgroup')
  const version = versions.find(({ line }) => line.test(groups))
  if (version === undefined) return { totalBytes, freeBytes }
  for (const group of withParents(version.line.exec(groups)![1]!)) {
    const file = (name: string): string => read(join(version.mount, group, name))
    const limit = Math.min(...version.limits.map(name => Number(file(name)) || Infinity))
    if (limit >= machineBytes) continue
    let usedBytes = Number(file(version.usage))
    for (const [, bytes] of file('memory.stat').matchAll(version.reclaimable)) usedBytes -= Number(bytes)
    totalBytes = Math.min(totalBytes, limit)
    freeBytes = Math.min(freeBytes, limit - usedBytes)
  }
  return { totalBytes, freeBytes }
}

function withParents(group: string): string[] {
  return dirname(group) === group ? [group] : [group, ...withParents(dirname(group))]
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}
