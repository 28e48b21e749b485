// The control groups of containers, in both versions (cgroups(7)): what each one uses, and the memory that they share.

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ContainerUsage } from './container-operations.ts'

const root = '/sys/fs/cgroup'
const isUnified = (): boolean => existsSync(join(root, 'cgroup.controllers'))

/** Measures the group of a process. Returns undefined if it has just ended. */
export async function readUsage(pid: number): Promise<Omit<ContainerUsage, 'service'> | undefined> {
  const text = await readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => '')
  if (text === '') return undefined
  const lines = text.split('\n').map(line => line.split(':'))
  const read = async (controller: string, file: string, pattern = /(\d+)/): Promise<number> => {
    const [, folder, path] = lines.find(([, names]) => names?.split(',').includes(controller)) ?? []
    const found = path && (await readFile(join(root, folder!, path, file), 'utf8').catch(() => ''))
    return Number(pattern.exec(found ?? '')?.[1] ?? 0)
  }
  const kills = /^oom_kill (\d+)/m
  if (isUnified())
    return {
      cpuMs: (await read('', 'cpu.stat', /^usage_usec (\d+)/m)) / 1e3,
      memoryBytes: await read('', 'memory.current'),
      outOfMemoryKills: await read('', 'memory.events', kills),
    }
  return {
    cpuMs: (await read('cpuacct', 'cpuacct.usage')) / 1e6,
    memoryBytes: await read('memory', 'memory.usage_in_bytes'),
    outOfMemoryKills: await read('memory', 'memory.oom_control', kills),
  }
}

/** Returns how many processes of the whole machine the kernel has killed for lack of memory. */
export async function countMemoryKills(): Promise<number> {
  return Number(/^oom_kill (\d+)/m.exec(await readFile('/proc/vmstat', 'utf8'))?.[1] ?? 0)
}

/** Creates the group if it is missing. Rejects with the error of the system. */
export async function limitMemory(group: string, bytes: number): Promise<void> {
  const [folder, file] = isUnified()
    ? [join(root, group), 'memory.max']
    : [join(root, 'memory', group), 'memory.limit_in_bytes']
  if (!existsSync(folder)) await mkdir(folder)
  if (isUnified() && !existsSync(join(folder, file)))
    await writeFile(join(root, 'cgroup.subtree_control'), '+memory')
  await writeFile(join(folder, file), `${bytes}`, { flag: 'r+' })
}

/** Removes a group without processes, and those below it. */
export async function removeGroup(group: string): Promise<void> {
  const remove = async (folder: string): Promise<void> => {
    for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => []))
      if (entry.isDirectory()) await remove(join(folder, entry.name))
    await rmdir(folder).catch(() => {})
  }
  for (const hierarchy of isUnified() ? [''] : await readdir(root).catch(() => []))
    await remove(join(root, hierarchy, group))
}
