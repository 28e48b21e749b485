// The hosting runtime: a process of root that manages containers and volumes for one edge (docs/design/containers.md).

import { execFileSync } from 'node:child_process'
import { chmod, chown, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { within } from '../../../../base/concurrency/within.ts'
import { isFault } from '../../../../base/fault.ts'
import { keepAliveClock } from '../../../../base/io/clock.ts'
import { unlessMissing } from '../../../../base/io/file.ts'
import { createLog } from '../../../../base/io/log.ts'
import { deleteImages, socketOf, socketsFolderOf } from '../../../../services/io/hosting-places.ts'
import { connectToSocket, createRuntimeClient } from './client.ts'
import { containerOperations } from './container-operations.ts'
import { tryContainer } from './container-self-test.ts'
import { handle, type RuntimeContext, type RuntimeParts } from './operation.ts'
import { runtimeOperations } from './own-operations.ts'
import { openParts } from './parts.ts'
import { serveOperations } from './server.ts'

/** Grace period for running operations at shutdown. */
const finishMs = 20_000

export class RuntimeProcess {
  readonly #context: RuntimeContext
  #opened: Promise<RuntimeParts> | undefined
  #selfTest: Promise<void> | undefined
  #close = async (): Promise<void> => {}

  /** The members of `group` may call it. */
  static async open(folder: string, group = 'root'): Promise<RuntimeProcess> {
    // With an edge's umask, the users of containers could not enter their control groups.
    process.umask(0o022)
    const socketsFolder = socketsFolderOf(folder)
    const edgeGroupId = Number(execFileSync('getent', ['group', group], { encoding: 'utf8' }).split(':')[2])
    const log = createLog({ name: 'hosting' })
    process.on('unhandledRejection', err => log.error({ err }, 'a task of the hosting runtime failed'))
    await mkdir(folder, { recursive: true })
    await mkdir(socketsFolder, { recursive: true, mode: 0o700 })
    await chown(socketsFolder, 0, edgeGroupId)
    await chmod(socketsFolder, 0o750)
    return new RuntimeProcess({ folder, socketsFolder, edgeGroupId, log })
  }

  private constructor(context: RuntimeContext) {
    this.#context = context
  }

  /** A signal then ends only this process. Containers and mounts stay for the next one. */
  async serve(): Promise<void> {
    await this.#listen()
    for (const signal of ['SIGTERM', 'SIGINT'])
      process.once(signal, () => void this.#close().then(() => process.exit()))
  }

  /** Serves until the edge closes the standard input, or dies. */
  async serveAsChild(): Promise<void> {
    // The edge needs its runtime while it stops, also if the signal went to both.
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => {})
    await this.#listen()
    await new Promise(resolve => process.stdin.on('close', resolve).resume())
    await this.#close()
    await this.endAllAndExit()
  }

  async endAllAndExit(): Promise<never> {
    const parts = await this.#parts().catch(async error => {
      // Containers of an earlier process may still run, and their volumes must then not be moved or deleted.
      const pods = await readdir(join(this.#context.folder, 'pods')).catch(unlessMissing)
      if (!isFault(error) || pods?.length) throw error
    })
    await parts?.endAll()
    await rm(this.#context.socketsFolder, { recursive: true, force: true })
    process.exit()
  }

  async #listen(): Promise<void> {
    const { folder, log } = this.#context
    const own = handle(runtimeOperations, {
      check() {},
      trial: () => this.#try(),
      clear: () => this.#clear(),
    })
    const find = async (name: string) => {
      // Pruning would remove the image of the self-test before its container exists.
      if (name === containerOperations.prune.name) await this.#selfTest?.catch(() => {})
      return [...own, ...(await this.#parts()).handlers].find(({ operation }) => operation.name === name)
    }
    const server = await serveOperations(socketOf(folder), find, log)
    this.#close = () => within(keepAliveClock, finishMs, server.close())
  }

  /** Callers share one self-test, which cleans up even if they have gone. */
  #try(): Promise<void> {
    const { folder } = this.#context
    const runtime = createRuntimeClient(() => connectToSocket(socketOf(folder)))
    this.#selfTest ??= tryContainer(runtime, folder).finally(() => (this.#selfTest = undefined))
    return this.#selfTest
  }

  async #clear(): Promise<void> {
    await (await this.#parts()).endAll()
    this.#opened = undefined
    await deleteImages(this.#context.folder)
  }

  #parts(): Promise<RuntimeParts> {
    this.#opened ??= openParts(this.#context).catch(error => {
      this.#opened = undefined
      throw error
    })
    return this.#opened
  }
}
