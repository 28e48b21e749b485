// A new cgroup with a memory limit and no swap, for the processes of one test (cgroups(7)). It needs root.

import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../harness/processes.ts'

export class MemoryGroup implements AsyncDisposable {
  readonly #folder: string
  readonly #isV1: boolean

  constructor(bytesMax: number, name = 'capacity') {
    const own = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1]
    this.#isV1 = own !== undefined
    // In version 2, a group with processes cannot have children with limits.
    this.#folder = join('/sys/fs/cgroup', this.#isV1 ? `memory${own}` : '', `inxt-${name}-${process.pid}`)
    mkdirSync(this.#folder)
    writeFileSync(join(this.#folder, this.#isV1 ? 'memory.limit_in_bytes' : 'memory.max'), `${bytesMax}`)
    const swap = join(this.#folder, this.#isV1 ? 'memory.swappiness' : 'memory.swap.max')
    if (existsSync(swap)) writeFileSync(swap, '0')
  }

  /** Prefix for commands that run in the group. */
  get inside(): string[] {
    return ['sh', '-c', 'echo $$ >"$0" && exec "$@"', join(this.#folder, 'cgroup.procs')]
  }

  get outOfMemoryKills(): number {
    return Number(
      /^oom_kill (\d+)/m.exec(this.#read(this.#isV1 ? 'memory.oom_control' : 'memory.events'))![1],
    )
  }

  /** Anonymous and shared memory, which the kernel cannot reclaim. */
  get usedBytes(): number {
    const lines = this.#read('memory.stat').matchAll(/^(?:rss|anon|shmem) (\d+)/gm)
    return [...lines].reduce((sum, [, bytes]) => sum + Number(bytes), 0)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await until('the cgroup is empty', 60_000, async () => {
      for (const pid of this.#read('cgroup.procs').match(/[1-9]\d*/g) ?? [])
        process.kill(Number(pid), 'SIGKILL')
      rmdirSync(this.#folder)
      return true
    })
  }

  #read(name: string): string {
    return readFileSync(join(this.#folder, name), 'utf8')
  }
}
