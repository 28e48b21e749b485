// Finds the hosting runtime of an edge: inxt-hosting.service, or a child process if the edge itself runs as root.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { connectToSocket, createRuntimeClient, type Runtime } from './client.ts'
import { runtimeOperations } from './own-operations.ts'
import { serviceFolder, socketOf } from './places.ts'

export interface OpenRuntime extends Runtime, AsyncDisposable {
  /** The runtime is a child of this process. Disposing of it, or the death of this process, ends all containers. */
  readonly isChild: boolean
}

export const runtimeProgram = fileURLToPath(new URL('./main.ts', import.meta.url))
/** A call waits this long for a service that restarts. */
const restartMs = 30_000
/** The child of an edge that was killed ends its containers first. */
const childStartMs = 180_000

/**
 * `ownFolder` is `hosting` in the data folder of the edge. A process of root uses the runtime that already serves
 * that folder, or starts one. Faults: tool/missing, net/unreachable, and the reason why containers cannot run.
 */
export async function openRuntime(ownFolder: string): Promise<OpenRuntime> {
  if (process.platform !== 'linux') throw new Fault('tool/missing', 'containers need Linux')
  const isRoot = process.getuid!() === 0
  const path = socketOf(isRoot ? ownFolder : serviceFolder)
  const runtime = isRoot && !(await isServed(path)) ? childRuntime(ownFolder) : separateRuntime(path)
  try {
    await runtime.call(runtimeOperations.check, {})
    return runtime
  } catch (error) {
    await runtime[Symbol.asyncDispose]()
    throw error
  }
}

export function isServed(path: string): Promise<boolean> {
  return connectToSocket(path).then(
    socket => Boolean(socket.destroy()),
    () => false,
  )
}

function separateRuntime(path: string): OpenRuntime {
  const client = createRuntimeClient(() => connectWithin(path, restartMs))
  return { ...client, isChild: false, async [Symbol.asyncDispose]() {} }
}

/** The next call replaces a child that has crashed. */
function childRuntime(folder: string): OpenRuntime {
  let child: ChildProcess | undefined
  let isClosed = false
  const client = createRuntimeClient(async () => {
    await mkdir(folder, { recursive: true })
    if (isClosed) throw new Fault('app/failed', 'the edge is shutting down')
    const started = (child ??= startChild(folder, () => (child = undefined)))
    return connectWithin(socketOf(folder), childStartMs, () => child === started)
  })
  return {
    ...client,
    isChild: true,
    async [Symbol.asyncDispose]() {
      if (isClosed) return
      isClosed = true
      const last = (child ??= startChild(folder, () => {}))
      last.ref()
      last.stdin!.end()
      await once(last, 'exit').catch(() => {})
    },
  }
}

function startChild(folder: string, onEnd: () => void): ChildProcess {
  // With -o, the programs that the runtime starts do not inherit the lock.
  const words = [
    '-o',
    join(folder, 'runtime.lock'),
    process.execPath,
    runtimeProgram,
    '--folder',
    folder,
    '--child',
  ]
  const child = spawn('flock', words, { detached: true, stdio: ['pipe', 'inherit', 'inherit'] })
  child.on('error', onEnd).on('exit', onEnd).unref()
  ;(child.stdin as Socket).on('error', () => {}).unref()
  return child
}

async function connectWithin(path: string, timeoutMs: number, mayStart = () => true): Promise<Socket> {
  const endAt = realClock.now() + timeoutMs
  for (;;) {
    try {
      return await connectToSocket(path)
    } catch (cause) {
      const isDenied = (cause as NodeJS.ErrnoException).code === 'EACCES'
      if (isDenied || !mayStart() || realClock.now() > endAt)
        throw new Fault(
          'net/unreachable',
          isDenied ? 'the hosting runtime belongs to another user' : 'the hosting runtime is not running',
          { hint: 'Run `sudo inxt edge join --hosting` on this server.', cause },
        )
      await delay(50)
    }
  }
}
