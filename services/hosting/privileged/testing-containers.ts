// An image of BusyBox for tests with real containers.

import { poll } from '../../../base/io/poll.ts'
import { isInstalled } from '../io/run-tool.ts'
import { containerProblem } from './container-podman.ts'
import { writeProgramImage } from './program-image.ts'

export const skip = (await containerProblem()) ?? (!isInstalled('busybox') && 'needs busybox')

export async function until<T>(find: () => Promise<T | undefined | false>): Promise<T> {
  const found = await poll({ withinMs: 120_000, pauseMs: 100 }, async () => (await find()) || undefined)
  if (found === undefined) throw new Error('not the case within two minutes')
  return found
}

export function writeImage(root: string): Promise<string> {
  return writeProgramImage(root, '/bin/busybox', ['sh', 'cat', 'nc', 'sleep', 'dd'])
}
