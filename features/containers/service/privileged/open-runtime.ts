// Finds the hosting runtime of an edge: inxt-hosting.service, or a child process if the edge itself runs as root.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../../base/fault.ts'
import { retry } from '../../../../base/io/poll.ts'
import { lockName, runtimeFolderOf, serviceFolder, socketOf } from '../../../../services/io/hosting-places.ts'
import { runTool } from '../io/run-tool.ts'
import { connectToSocket, createRuntimeClient, type Runtime } from './client.ts'
import { runtimeOperations } from './own-operations.ts'

export interface OpenRuntime extends Runtime, AsyncDisposable {
  /** Whether the runtime is a child process. If so, all containers stop on disposal or when this process dies. */
  readonly isChild: boolean
}

const program = fileURLToPath(new URL('./main.ts', import.meta.url))
/** How long a call waits for the service to restart. */
const restartMs = 30_000
/** The child of an edge that was killed ends its containers first. */
const childStartMs = 180_000

/**
 * `ownFolder` is `hosting` in the data folder of the edge. A process of root uses the runtime that already serves
 * that folder, or starts one. Faults: tool/missing, net/unreachable, and the reason why containers cannot run.
 */
export async function openRuntime(ownFolder: string): Promise<OpenRuntime> {
  if (process.platform !== 'linux') throw new Fault('tool/missing', 'containers need Linux')
  const folder = await folderFor(ownFolder)
  const isOwn = folder !== serviceFolder && !(await isServed(socketOf(folder)))
  const runtime = isOwn ? childRuntime(folder) : separateRuntime(socketOf(folder))
  try {
    await runtime.call(runtimeOperations.check, {})
    return runtime
  } catch (error) {
    await runtime[Symbol.asyncDispose]()
    throw error
  }
}

function folderFor(ownFolder: string): Promise<string> | string {
  return process.getuid?.() === 0 ? runtimeFolderOf(ownFolder) : serviceFolder
}

/** Runs a container in the runtime of a running edge. Needs root. Fault app/failed. */
export async function tryRuntime(ownFolder: string): Promise<void> {
  const runtime = separateRuntime(socketOf(await folderFor(ownFolder)))
  await runtime.call(runtimeOperations.trial, {}).catch(cause => {
    throw new Fault('app/failed', `a test container failed: ${cause.message}`, {
      meaning: 'The edge serves sites, but applications would fail on this machine.',
      hint: 'Fix the cause, or withdraw the offer: `sudo inxt edge join --set hosting.run=off`',
      cause,
    })
  })
}

/** Ends the containers of an earlier run and deletes their images, if a runtime has outlived that run. */
export async function clearRuntime(ownFolder: string): Promise<void> {
  const path = socketOf(await folderFor(ownFolder))
  if (await isServed(path)) await separateRuntime(path).call(runtimeOperations.clear, {})
}

/** Ends the containers and mounts of a folder that no runtime serves. It needs root. Fault app/failed. */
export async function endContainers(folder: string): Promise<void> {
  await runTool('flock', ...lockedWords(folder, '--end-all'))
}

/** With -o, the programs that the runtime starts do not inherit the lock. */
function lockedWords(folder: string, option: string): string[] {
  return ['-o', join(folder, lockName), process.execPath, program, '--folder', folder, option]
}

export function isServed(path: string): Promise<boolean> {
  return connectToSocket(path).then(
    socket => Boolean(socket.destroy()),
    () => false,
  )
}

function separateRuntime(path: string): OpenRuntime {
  // The folder of the socket stays during a restart.
  const client = createRuntimeClient(() => connectWithin(path, restartMs, () => existsSync(dirname(path))))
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
  const child = spawn('flock', lockedWords(folder, '--child'), {
    detached: true,
    stdio: ['pipe', 'inherit', 'inherit'],
  })
  child.on('error', onEnd).on('exit', onEnd).unref()
  ;(child.stdin as Socket).on('error', () => {}).unref()
  return child
}

function connectWithin(path: string, timeoutMs: number, mayStart: () => boolean): Promise<Socket> {
  const isDenied = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'EACCES'
  const mayPass = (error: unknown): boolean => !isDenied(error) && mayStart()
  return retry({ withinMs: timeoutMs, pauseMs: 50 }, () => connectToSocket(path), mayPass).catch(cause => {
    throw new Fault(
      'net/unreachable',
      isDenied(cause) ? 'the hosting runtime belongs to another user' : 'the hosting runtime is not running',
      { hint: 'Run `sudo inxt edge join --hosting` on this server.', cause },
    )
  })
}
