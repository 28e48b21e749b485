// The process of the hosting runtime. It runs as root, and manages containers and volumes for one edge.
//
//   --folder PATH   has its data
//   --group NAME    is the group of the edge, which may use the socket
//   --child         ends all containers and itself when its input ends, which the edge holds open
//   --end-all       ends all containers, and exits
//
// A signal ends only this process. Containers and mounts stay for the next one.

import { execFileSync } from 'node:child_process'
import { chmod, chown, mkdir, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { createLog } from '../../../base/io/log.ts'
import { versionText } from '../../../base/io/version.ts'
import { handle, type RuntimeParts } from './operation.ts'
import { runtimeOperations } from './own-operations.ts'
import { openParts } from './parts.ts'
import { serviceFolder, socketOf, socketsFolderOf } from './places.ts'
import { serveOperations } from './server.ts'

/** Running operations get this time to finish when the process stops. */
const finishMs = 20_000

const { values: options } = parseArgs({
  options: {
    folder: { type: 'string', default: serviceFolder },
    group: { type: 'string' },
    child: { type: 'boolean' },
    'end-all': { type: 'boolean' },
  },
})
const folder = resolve(options.folder)
const socketsFolder = socketsFolderOf(folder)
const log = createLog({ name: 'hosting' })
const edgeGroupId = options.group === undefined ? 0 : groupIdOf(options.group)

let opened: Promise<RuntimeParts> | undefined
function parts(): Promise<RuntimeParts> {
  opened ??= openParts({ folder, socketsFolder, edgeGroupId, log }).catch(error => {
    opened = undefined
    throw error
  })
  return opened
}

function groupIdOf(name: string): number {
  return Number(execFileSync('getent', ['group', name], { encoding: 'utf8' }).split(':')[2])
}

async function endAllAndExit(): Promise<never> {
  // Parts that cannot open have started nothing.
  await (await parts().catch(withoutFault))?.endAll()
  await rm(socketsFolder, { recursive: true, force: true })
  process.exit()
}

await mkdir(folder, { recursive: true })
await mkdir(socketsFolder, { recursive: true, mode: 0o700 })
if (options['end-all']) await endAllAndExit()
await chown(socketsFolder, 0, edgeGroupId)
await chmod(socketsFolder, 0o750)

const own = handle(runtimeOperations, {
  check: () => ({ version: versionText() }),
  endAll: async () => (await parts()).endAll(),
})
const server = await serveOperations(
  socketOf(folder),
  async name => [...own, ...(await parts()).handlers].find(({ operation }) => operation.name === name),
  log,
)
const close = (): Promise<void> => Promise.race([server.close(), delay(finishMs)])

process.on('unhandledRejection', err => log.error({ err }, 'a task of the hosting runtime failed'))
if (options.child) {
  // The edge needs its runtime while it stops, also if the signal went to both.
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => {})
  process.stdin.on('close', () => void close().then(endAllAndExit)).resume()
} else
  for (const signal of ['SIGTERM', 'SIGINT'])
    process.once(signal, () => void close().then(() => process.exit()))
