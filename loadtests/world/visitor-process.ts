// The program on the host of a city's visitors. It runs the tasks that visitors.ts sends over the IPC channel.

import {
  loadPage,
  NoConnection,
  type Page,
  type PageRequest,
  pageText,
  resolveAt,
  stubResolver,
} from '../../test/harness/visitor.ts'
import type { Resource } from './cdn.ts'
import { downloadRate, timedCalls, timedVisit } from './timed-visit.ts'

/** `from` is one of the host's addresses. */
const tasks = {
  timedVisit,
  timedCalls,
  downloadRate,

  /** Returns no addresses if the lookup fails. */
  lookUp(from: string, resolver: string, name: string): Promise<string[]> {
    // The defaults of resolv.conf(5).
    const stub = stubResolver([resolver], { timeout: 5000, tries: 2 })
    stub.setLocalAddress(from)
    return stub.resolve4(name).catch(() => [])
  },

  /** Returns the addresses that an authoritative server gives. */
  askServer: async (server: string, name: string) => (await resolveAt(server, name, 53, 2000)).addresses,

  /** Returns why the visit failed, if it did. */
  async tryVisit(
    from: string,
    addresses: readonly string[],
    host: string,
    { path, bytes }: Resource,
    timeoutMs: number,
  ): Promise<string | undefined> {
    const signal = AbortSignal.timeout(timeoutMs)
    try {
      const page = await loadFromAny(addresses, { localAddress: from, host, path, signal })
      return page.status === 200 && page.body.length === bytes ? undefined : pageText(page)
    } catch (error) {
      return signal.aborted ? 'timeout' : (error as Error).message
    }
  },
}

/** Like a browser, begins with any address, and takes the next if it cannot connect. */
async function loadFromAny(
  addresses: readonly string[],
  request: Omit<PageRequest, 'address'>,
): Promise<Page> {
  if (addresses.length === 0) throw new Error('no address')
  const address = addresses[Math.floor(Math.random() * addresses.length)]!
  const others = addresses.filter(other => other !== address)
  const options = {
    scheme: 'https',
    rejectUnauthorized: false,
    ...(others.length > 0 && { connectMs: 5000 }),
  } as const
  return await loadPage({ ...request, ...options, address }).catch(error =>
    error instanceof NoConnection ? loadFromAny(others, request) : Promise.reject(error),
  )
}

export type Tasks = typeof tasks

process.on('message', async ({ id, task, args }: { id: number; task: keyof Tasks; args: unknown[] }) => {
  process.send!({ id, result: await Reflect.apply(tasks[task], tasks, args) })
})
process.send!({ id: 0 })
