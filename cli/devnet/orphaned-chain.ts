// Ends the chain of a devnet that was killed. Such a chain outlives its parent and blocks the port.
//
// Its process id and start time are written to a file. The process that holds the lock of the folder may end the chain,
// because no other devnet can use it. (Edges end by themselves when their parent ends.)

import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { startOf } from '../../base/io/folder-lock.ts'
import { poll } from '../../base/io/poll.ts'

const fileIn = (folder: string): string => join(folder, 'chain.pid')
const exitDeadlineMs = 3000

export async function saveChainPid(folder: string, pid: number): Promise<void> {
  await writeFile(fileIn(folder), `${pid} ${await startOf(pid)}\n`)
}

export async function removeChainPid(folder: string): Promise<void> {
  await rm(fileIn(folder), { force: true })
}

/** Terminates an orphaned chain process. Returns true if there was one. */
export async function endOrphan(folder: string): Promise<boolean> {
  const text = await readFile(fileIn(folder), 'utf8').catch(() => '')
  const [pid, start] = text.trim().split(' ')
  const isRunning = async (): Promise<boolean> => start !== '-' && (await startOf(Number(pid))) === start
  if (start === undefined || !(await isRunning())) return false
  process.kill(Number(pid), 'SIGTERM')
  const hasEnded = await poll({ withinMs: exitDeadlineMs, pauseMs: 20 }, async () => !(await isRunning()))
  if (!hasEnded) process.kill(Number(pid), 'SIGKILL')
  while (await isRunning()) await delay(20)
  await removeChainPid(folder)
  return true
}
