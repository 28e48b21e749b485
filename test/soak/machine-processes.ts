// Finds the processes of a server that are outside its network namespace: the hosting runtime and its containers.

import { globSync, readdirSync, readFileSync, readlinkSync, rmdirSync } from 'node:fs'

function orNothing<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    // The process has ended, or the group is still in use.
    return undefined
  }
}

/** Podman leaves the mount namespace of a server, but keeps its host name. */
export const machineOf = (folder: string): string | undefined =>
  orNothing(() => readlinkSync(`${folder}/ns/uts`))

/** Returns the processes in this UTS namespace, and all their descendants. */
export function processesWith(machine: string | undefined): number[] {
  // Once the first process of a server has ended, its id names no namespace, or that of the whole computer.
  if (machine === undefined || machine === machineOf('/proc/self')) return []
  const all = readdirSync('/proc').filter(name => /^\d+$/.test(name))
  const found = new Set(all.filter(pid => machineOf(`/proc/${pid}`) === machine))
  for (const pid of found)
    for (const task of orNothing(() => readdirSync(`/proc/${pid}/task`)) ?? []) {
      const children = orNothing(() => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8'))
      for (const child of children?.match(/\d+/g) ?? []) found.add(child)
    }
  return [...found].map(Number)
}

/** Returns a function that removes the control groups of the pods among these processes, once they have ended. */
export function controlGroupsOf(pids: readonly number[]): () => void {
  const text = pids.map(pid => orNothing(() => readFileSync(`/proc/${pid}/cgroup`, 'utf8'))).join('\n')
  const pods = new Set(text.match(/(libpod_parent|inxt-\w+)\/(libpod-)?[0-9a-f]{64}/g))
  return () => {
    for (const pod of pods)
      for (const group of globSync(`/sys/fs/cgroup/{,*/}${pod}/**/`).sort().reverse())
        orNothing(() => rmdirSync(group))
  }
}
