// A control group for a machine whose containers make groups of their own, in each hierarchy of this machine.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../harness/processes.ts'

export interface ControlGroup extends AsyncDisposable {
  /** Has the folder of the group in each hierarchy. */
  readonly folders: readonly string[]
}

/** The group is below that of this process, whose limits thus hold. */
export function makeControlGroup(name: string): ControlGroup {
  const isUnified = existsSync('/sys/fs/cgroup/cgroup.procs')
  const folders = readFileSync('/proc/self/cgroup', 'utf8')
    .trim()
    .split('\n')
    .map(line => {
      const [, controllers, path] = line.split(':') as [string, string, string]
      const hierarchy = isUnified ? '' : controllers.replace('name=', '') || 'unified'
      return join('/sys/fs/cgroup', hierarchy, path, name)
    })
  for (const folder of folders) {
    mkdirSync(folder)
    // A new group of this kind has no processors and no memory.
    for (const file of isUnified ? [] : ['cpuset.cpus', 'cpuset.mems'])
      if (existsSync(join(folder, file)))
        writeFileSync(join(folder, file), readFileSync(join(folder, '..', file)))
  }
  return {
    folders,
    async [Symbol.asyncDispose]() {
      await until('the control groups are empty', 60_000, async () => {
        for (const folder of folders.filter(existsSync)) remove(folder)
        return true
      })
    },
  }
}

function remove(group: string): void {
  for (const entry of readdirSync(group, { withFileTypes: true }))
    if (entry.isDirectory()) remove(join(group, entry.name))
  rmdirSync(group)
}
