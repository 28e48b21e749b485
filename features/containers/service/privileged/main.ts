// Starts a hosting runtime without the command line of `inxt`, for an edge or a command that runs as root.
//
//   --folder PATH   has its data
//   --group NAME    may use the socket
//   --child         ends all containers and itself when its input ends, which the edge holds open
//   --end-all       ends all containers, and exits

import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { isFault } from '../../../../base/fault.ts'
import { RuntimeProcess } from './run-runtime.ts'

const { values } = parseArgs({
  options: {
    folder: { type: 'string' },
    group: { type: 'string' },
    child: { type: 'boolean' },
    'end-all': { type: 'boolean' },
  },
})
const runtime = await RuntimeProcess.open(resolve(values.folder!), values.group)
try {
  if (values['end-all']) await runtime.endAllAndExit()
  await (values.child ? runtime.serveAsChild() : runtime.serve())
} catch (error) {
  if (!isFault(error)) throw error
  // The caller reports the last line of output.
  console.error(`the containers cannot be stopped: ${error.message}`)
  process.exit(1)
}
