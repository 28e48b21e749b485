// Entry point of `inxt` in TypeScript: runs the command line and prints the error that ended it.

import { constants } from 'node:os'
import { programFor } from './program-for.ts'
import { reportError } from './report-error.ts'
import { printWarning } from './terminal.ts'

// The reader of standard output has closed it (`inxt status | head`). Commands that run until a signal get SIGTERM; all
// others end at once, like a program that SIGPIPE ends.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT')
    printWarning('The output is incomplete, because its disk is full.')
  if (process.listenerCount('SIGTERM') > 0) process.kill(process.pid, 'SIGTERM')
  else process.exit(128 + constants.signals.SIGPIPE)
})

try {
  const program = await programFor(process.argv[2])
  await program.parseAsync()
} catch (error) {
  process.exit(reportError(error, process.argv.slice(2)))
}
