// Pipes an archive into a shell command, such as `restic backup --stdin`.
//
// Such programs take the end of their input for success. The command therefore sees that end only after a complete
// archive. In any other case it is killed first, even if this process is killed itself.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { Fault } from '../../../base/fault.ts'
import { type WritePart, writerTo } from './archive.ts'

/**
 * The left side holds the pipe open until a line arrives on descriptor 3, and otherwise kills the process group. The
 * right side reports the exit code on descriptor 4, and whether input was left unread.
 */
const supervisor = `
{ cat && read -r line <&3 || kill -s KILL 0; } |
{ "$@" 3>&- 4>&-; code=$?; echo $code $(test $code != 0 || head -c 1 | wc -c) >&4; }`

/** Without pipefail, `gpg | ssh` would succeed although gpg fails. */
const shell = existsSync('/bin/bash') ? '/bin/bash' : 'sh'

/** Resolves when `fill` has resolved and the command has read everything and succeeded. Fault state/unwritten. */
export async function pipeIntoCommand<T>(
  command: string,
  fill: (write: WritePart) => Promise<T>,
): Promise<T> {
  const child = spawn('sh', ['-c', supervisor, 'sh', shell, '-e', '-o', 'pipefail', '-c', command], {
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit', 'pipe', 'pipe'],
  })
  await once(child, 'spawn').catch(cause => Promise.reject(failure(`did not start: ${cause.message}`)))
  const input = child.stdin!
  const output = child.stdout!
  const control = child.stdio[3] as Duplex
  const exited = once(child, 'exit')
  const report = text(child.stdio[4] as Duplex).catch(() => '')
  // A failed write means that the shell has ended, and its exit report says why.
  control.on('error', () => {})
  let printsArchive = false
  // The output is not passed on, because it could put the keys into the journal.
  output.on('data', (part: Buffer) => (printsArchive ||= part.includes(0)))
  const requireSuccess = async (): Promise<void> => {
    const [code, unread] = (await report).trim().split(' ')
    if (code !== '0') throw failure(code ? `exited with code ${code}` : 'was killed')
    if (unread !== '0') throw failure('did not read the whole archive')
    if (printsArchive) throw failure('wrote the archive to standard output instead of storing it')
  }
  try {
    const write = writerTo(input)
    const result = await fill(part =>
      write(part).catch(cause => requireSuccess().then(() => Promise.reject(cause))),
    )
    input.end()
    control.write('whole\n')
    await exited
    await requireSuccess()
    return result
  } finally {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGKILL')
    await exited
    for (const stream of [input, output, control]) stream.destroy()
  }
}

/** The message omits the command, which may contain a password. */
function failure(what: string): Fault {
  return new Fault('state/unwritten', `the command of --pipe ${what}`, {
    meaning: 'The backup has failed.',
    hint: 'Read its errors above, or with `journalctl -u inxt-backup`. It must store its standard input.',
  })
}
