// The control groups of containers, in both versions (cgroups(7)): what each one uses, and the memory that they share.

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ContainerUsage } from './container-operations.ts'

const root = '/sys/fs/cgroup'
const isUnified = (top = root): boolean => existsSync(join(top, 'cgroup.controllers'))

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

/** Creates the group if it is missing. It keeps its limit while it needs more. Rejects with the error of the system. */
export async function limitMemory(group: string, bytes: number, top = root): Promise<void> {
  const [folder, file] = isUnified(top)
    ? [join(top, group), 'memory.max']
    : [join(top, 'memory', group), 'memory.limit_in_bytes']
  if (!existsSync(folder)) await mkdir(folder)
  if (isUnified(top)) {
    if (!existsSync(join(folder, file))) await writeFile(join(top, 'cgroup.subtree_control'), '+memory')
    // Version 1 refuses such a limit with EBUSY. Version 2 would kill programs until it holds.
    if ((await neededBytes(folder)) > bytes) return
  }
  await writeFile(join(folder, file), `${bytes}`, { flag: 'r+' }).catch(error => {
    if (error.code !== 'EBUSY') throw error
  })
}

/** Returns the memory of a group of version 2 without the caches that the kernel can drop. */
async function neededBytes(folder: string): Promise<number> {
  const stat = await readFile(join(folder, 'memory.stat'), 'utf8')
  const caches = [...stat.matchAll(/^(?:active_file|inactive_file|slab_reclaimable) (\d+)$/gm)]
  const usedBytes = Number(await readFile(join(folder, 'memory.current'), 'utf8'))
  return caches.reduce((left, [, bytes]) => left - Number(bytes), usedBytes)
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
