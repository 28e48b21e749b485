// The program on the host of a city's visitors. It runs the tasks that visitors.ts sends over the IPC channel.

import { loadPage, NoConnection, stubResolver } from '../../test/harness/visitor.ts'
import { timedVisit } from './timed-visit.ts'

/** `from` is one of the host's addresses. */
const tasks = {
  timedVisit,

  /** Returns no addresses if the lookup fails. */
  lookUp(from: string, resolver: string, name: string): Promise<string[]> {
    // The defaults of resolv.conf(5).
    const stub = stubResolver([resolver], { timeout: 5000, tries: 2 })
    stub.setLocalAddress(from)
    return stub.resolve4(name).catch(() => [])
  },

  /** Returns the home page. Like a browser, it begins with any address, and takes the next if it cannot connect. */
  async load(from: string, addresses: readonly string[], host: string): Promise<string | undefined> {
    const first = Math.floor(Math.random() * addresses.length)
    const options = { localAddress: from, connectMs: 5000, timeout: 10_000, rejectUnauthorized: false }
    for (const address of [...addresses.slice(first), ...addresses.slice(0, first)]) {
      try {
        const { status, body } = await loadPage({ ...options, scheme: 'https', address, host, path: '/' })
        return status === 200 ? `${body}` : undefined
      } catch (error) {
        if (!(error instanceof NoConnection)) return undefined
      }
    }
    return undefined
  },
}

export type Tasks = typeof tasks

process.on('message', async ({ id, task, args }: { id: number; task: keyof Tasks; args: unknown[] }) => {
  process.send!({ id, result: await Reflect.apply(tasks[task], tasks, args) })
})
process.send!({ id: 0 })
