// An image of BusyBox for tests with real containers.

import { poll } from '../../../../base/io/poll.ts'
import { isInstalled } from '../io/run-tool.ts'
import { writeProgramImage } from './program-image.ts'

// After an `await` here, the tests of all files that import this one would belong to the first of them.
export const skip =
  (process.getuid?.() !== 0 || !['podman', 'nsenter', 'ip', 'busybox'].every(name => isInstalled(name))) &&
  'needs root, Podman and BusyBox'

export async function until<T>(find: () => Promise<T | undefined | false>): Promise<T> {
  const found = await poll({ withinMs: 120_000, pauseMs: 100 }, async () => (await find()) || undefined)
  if (found === undefined) throw new Error('not the case within two minutes')
  return found
}

export function writeImage(root: string): Promise<string> {
  return writeProgramImage(root, '/bin/busybox', ['sh', 'cat', 'nc', 'sleep', 'dd'])
}
