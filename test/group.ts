// A process that runs test files: `node --test test/group.ts FILE …`, started by test/run.ts.

import { readFileSync } from 'node:fs'
import { enableCompileCache, flushCompileCache } from 'node:module'
import { join } from 'node:path'
import { stopTracking } from './async-context.ts'
import { lastFailed, root } from './groups.ts'
import { endProcesses, enterPrivateNetwork, processesInPrivateNetwork } from './private-network.ts'
import { cpuPrefix } from './report.ts'

enterPrivateNetwork()
// Programs under test get the allocator's defaults.
delete process.env['MALLOC_MMAP_THRESHOLD_']

const { after, before, describe } = await import('node:test')

// Stripping types and compiling takes a quarter of the time, and most of that of the threads and scripts that tests
// start. `inxt` of this checkout chooses the same folder.
process.env['NODE_COMPILE_CACHE'] = join(root, 'node_modules', '.cache', 'inxt')
enableCompileCache()

// The process ends with its last test. Results that the pipe to test/run.ts cannot take at once must not be lost then.
const { _handle: output } = process.stdout as { _handle?: { setBlocking?: (isBlocking: boolean) => void } }
output?.setBlocking?.(true)

// A failed test can leave a devnet or a server running. No process may outlive its group.
process.once('exit', () => {
  console.log(`  ${Math.round(cpuMs() / 1000)} s of CPU time: ${filesText}`)
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8')
  endProcesses(new Set([...children.split(' ').filter(Boolean).map(Number), ...processesInPrivateNetwork()]))
})

/** Returns the CPU time of this process and of its children that have ended. */
function cpuMs(): number {
  // The name in the second field can contain spaces. The fields are counted in hundredths of a second (proc(5)).
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ')
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
  return 10 * ticks
}

const files = process.argv.slice(2)
const filesText = files.length > 2 ? `${files.length} files, from ${files[0]}` : files.join(', ')
const failed = new Set(lastFailed())
// A suite for each file, so that its hooks run for its own tests only, and what they start ends with the file.
let loading = files.length
const loaded = Promise.withResolvers<void>()
for (const file of files.sort((a, b) => Number(failed.has(b)) - Number(failed.has(a))))
  describe(file, async suite => {
    let cpuBeforeMs = 0
    before(() => (cpuBeforeMs = cpuMs()))
    try {
      await import(join(root, file))
      after(() => suite.diagnostic(`${cpuPrefix}${cpuMs() - cpuBeforeMs}`))
    } finally {
      loading--
      if (loading === 0) {
        stopTracking()
        // The processes that start before this one ends can then use it too.
        flushCompileCache()
        loaded.resolve()
      }
      // Imports block the thread for seconds, which would use up the timeouts of a running test.
      await loaded.promise
    }
  })
