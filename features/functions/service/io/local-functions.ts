// Functions of a folder that one machine serves, without a network: `inxt dev` and `inxt serve files`.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../../../base/fault.ts'
import { realClock } from '../../../../base/io/clock.ts'
import { noLimitReports } from '../../../../base/limits/limit-monitor.ts'
import { formatCid } from '../../../../content/dag/cid.ts'
import type { LocalSite } from '../../../../services/function-runtime.ts'
import type { FunctionService } from '../../../../services/host.ts'
import { measureMemory } from '../../../../services/io/free-memory.ts'
import { openSqliteStore } from '../../../../services/key-value/io/sqlite-store.ts'
import { ReplicatedValues } from '../../../../services/key-value/replicated-values.ts'
import { ProcessMemory } from '../../../../services/process-memory.ts'
import { PrivateVersions } from '../../../../services/secrets/private-versions.ts'
import { siteFiles } from '../../../../services/site-files.ts'
import { localFileOf, openLocalDatabases } from '../../../stores/service/io/local-databases.ts'
import { scheduleStore } from '../schedule-store.ts'
import { keysOf } from '../site-key-values.ts'
import { openLocalObjects } from './local-objects.ts'
import { FunctionRunner } from './run-functions.ts'
import { functionService } from './share-functions.ts'

const self = 'this'

/** Keys and values are kept in memory, and databases in a file. What functions print goes to the log. */
export async function openLocalFunctions(
  context: LocalSite,
  getBlock: (cid: CID) => Promise<Uint8Array | undefined>,
): Promise<FunctionService> {
  const { settings, log, stack } = context
  const siteBytesMax = settings['functions.storeBytesMax']
  const file = { path: ':memory:', bytesMax: 2 * siteBytesMax, onBroken() {} }
  const store = await openSqliteStore({ ...file, siteBytesMax, now: Date.now })
  stack.defer(() => store.close())
  const values = new ReplicatedValues({
    store,
    self,
    now: Date.now,
    edgesOf: () => [self],
    ask: async () => ({}),
  })
  const databases = stack.use(
    openLocalDatabases(
      localFileOf(context.projectFolder ?? context.folder),
      context.settings['functions.databaseBytesMax'],
    ),
  )
  const files = siteFiles(async cid => {
    const block = await getBlock(cid)
    if (block !== undefined) return block
    throw new Fault('content/missing', `block ${formatCid(cid)} is missing`)
  })
  const runner = new FunctionRunner({
    ...context,
    files,
    memory: new ProcessMemory(realClock, measureMemory),
    limits: noLimitReports,
    isPrivateNetwork: true,
    ownerOf: () => self,
    tenureOf: label => label,
    objectsOf: openLocalObjects(context, values),
    refusesCall: () => 'this server has one site only; a devnet can have several',
    keysOf: label => keysOf(values, label),
    privateVersions: new PrivateVersions(files, async () => {
      throw new Fault('function/failed', 'the code of this folder is encrypted: serve the project instead')
    }),
    schedules: {
      ...scheduleStore(values, store, label => label, Date.now),
      sites: () => [{ label: context.label, rank: 0 }],
    },
    databasesOf: () => databases,
    migrations: 'always',
    rootOf: context.root,
    use() {},
    showsErrors: true,
    onLog(_, line) {
      if (context.onFunctionLog) context.onFunctionLog(line)
      else
        log[line.level === 'error' ? 'error' : 'info'](
          { function: line.level, request: line.request, requestId: line.requestId },
          line.text,
        )
    },
  })
  return functionService(runner)
}
