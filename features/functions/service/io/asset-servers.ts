// Assigns `env.ASSETS` of each process to a worker. One is enough, because a process is single-threaded.

import type { Link } from '../../../../base/io/threads/link.ts'
import type { BindingsListener, BindingsServer } from './bindings-server.ts'
import { type FilesOf, toWorker } from './function-topics.ts'

let lastId = 0

export class AssetServers {
  /** The `onLost` of each server of a thread. */
  readonly #byThread = new Map<Link, Set<() => void>>()

  addThread(link: Link): void {
    const servers = new Set<() => void>()
    this.#byThread.set(link, servers)
    link.onClose(() => {
      this.#byThread.delete(link)
      for (const onLost of servers) onLost()
    })
  }

  /** Resolves to undefined if there is no thread. `onLost` is called if the chosen one ends. */
  async open(
    listener: BindingsListener,
    filesOf: FilesOf,
    onLost: () => void,
  ): Promise<BindingsServer | undefined> {
    const [leastUsed] = [...this.#byThread].sort(([, a], [, b]) => a.size - b.size)
    if (leastUsed === undefined) return undefined
    const [link, servers] = leastUsed
    const id = ++lastId
    const close = (): void => {
      servers.delete(onLost)
      link.send(toWorker.closeAssets, id)
    }
    servers.add(onLost)
    try {
      return { port: await link.call(toWorker.openAssets, { id, listener, filesOf }), close }
    } catch (error) {
      close()
      if (link.isClosed) return undefined
      throw error
    }
  }
}
