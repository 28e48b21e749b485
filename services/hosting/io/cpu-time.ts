// CPU time of an application: that of the control group that contains all of its containers.

import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

const root = '/sys/fs/cgroup'

/** `pid` is a process in a container of the application. Undefined if the system does not say. */
export async function readCpuMs(pid: number): Promise<number | undefined> {
  try {
    const lines = (await readFile(`/proc/${pid}/cgroup`, 'utf8')).split('\n').map(line => line.split(':'))
    const old = lines.find(([, controllers]) => controllers!.split(',').includes('cpuacct'))
    if (old !== undefined) {
      const text = await readFile(join(root, old[1]!, dirname(old[2]!), 'cpuacct.usage'), 'utf8')
      return Number(text) / 1e6
    }
    const path = lines.find(([id]) => id === '0')![2]!
    const text = await readFile(join(root, dirname(path), 'cpu.stat'), 'utf8')
    return Number(/^usage_usec (\d+)$/m.exec(text)![1]) / 1e3
  } catch {
    return undefined // it has just ended
  }
}
