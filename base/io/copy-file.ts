// Copies a file in a process that may not call fchown. libuv's copy calls it, and a systemd unit with
// `SystemCallFilter=~@privileged` kills the process for that.

import { constants } from 'node:fs'
import * as fs from 'node:fs/promises'

const partBytes = 1024 * 1024

/** Keeps the mode. Without a filter, the copy shares the blocks of the original if the file system can. */
export async function copyFile(from: string, to: string): Promise<void> {
  if (!(await filtersSystemCalls())) return fs.copyFile(from, to, constants.COPYFILE_FICLONE)
  await using source = await fs.open(from)
  await using target = await fs.open(to, 'w', 0o600)
  await target.chmod((await source.stat()).mode & 0o777)
  for await (const part of source.createReadStream({ autoClose: false, highWaterMark: partBytes }))
    await target.writeFile(part)
}

async function filtersSystemCalls(): Promise<boolean> {
  const status = await fs.readFile('/proc/self/status', 'utf8').catch(() => '')
  return /^Seccomp:\s*2$/m.test(status)
}
