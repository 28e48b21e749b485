// The main thread's side of functions in workers: it answers their questions, and lends them its processes.

import type { Duplex } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import { shareCounts } from '../../../../base/io/threads/joint-counts.ts'
import type { Link } from '../../../../base/io/threads/link.ts'
import { serveStreams } from '../../../../base/io/threads/remote-streams.ts'
import type { ThreadGroup } from '../../../../base/io/threads/thread-group.ts'
import type { FunctionService, Peer } from '../../../../services/host.ts'
import type { IssuedPass, SupervisedLease } from '../process-supervisor.ts'
import { type Grant, toMain } from './function-topics.ts'
import type { FunctionRunner, FunctionSources, Process } from './run-functions.ts'

/** The other edges of sites; a server without a network has none. */
interface FunctionPeers {
  nearest(label: string): readonly Peer[]
  connect(peer: string): Promise<Duplex>
}

export function functionService(runner: FunctionRunner, peers?: FunctionPeers): FunctionService {
  return {
    find: (site, request) => runner.find(site, request),
    request: (...request) => runner.request(...request),
    programOf: version => runner.programOf(version),
    connect(handler) {
      runner.pipeline.handler = handler
    },
    share: group => shareFunctions(group, runner, peers),
    drain: () => runner.drain(),
  }
}

function shareFunctions(group: ThreadGroup, runner: FunctionRunner, peers?: FunctionPeers): void {
  const { sources } = runner
  const { secrets, memory, showsErrors = false } = sources
  const state = {
    epoch: secrets.epoch,
    visitKey: runner.visitKey,
    storeDelays: memory.sharedStoreDelays,
    showsErrors,
  }
  shareCounts(group, 'functions', runner.counts)
  group.handle(toMain.state, () => state)
  group.handle(toMain.routing, async (site, call) => (await runner.find(site, call))?.routing)
  group.handle(toMain.usage, sources.use)
  group.handle(toMain.otherEdges, label =>
    (peers?.nearest(label) ?? []).map(({ peer, address, httpPort }) => ({ peer, address, httpPort })),
  )
  group.each(link => {
    lendProcesses(link, runner, sources)
    runner.assets.addThread(link)
    if (peers !== undefined) serveStreams(link, toMain.connect, peers.connect)
  })
}

let lastId = 0

function lendProcesses(link: Link, runner: FunctionRunner, { secrets }: FunctionSources): void {
  const leases = new Map<number, SupervisedLease<Process>>()
  const passes = new Map<number, IssuedPass>()
  const grants = new WeakMap<Process, Grant>()
  const grantOf = ({ running, supervisor }: SupervisedLease<Process>): Grant => {
    if (!grants.has(running)) {
      const processId = ++lastId
      const pass = supervisor.issuePass()
      grants.set(running, { processId, origin: running.origin, pass: pass.memory })
      passes.set(processId, pass)
      void supervisor.ended.then(() => passes.delete(processId))
    }
    return grants.get(running)!
  }
  link.handle(toMain.acquire, async ({ id, site, client }) => {
    const lease = await runner.acquire(site, client)
    if (link.isClosed) {
      lease.release()
      throw new Fault('net/unreachable', 'the thread of the request has ended')
    }
    leases.set(id, lease)
    return { value: grantOf(lease), validMs: secrets.freshForMs(site.label, site.isPreview) }
  })
  link.handle(toMain.answered, id => leases.get(id)!.answered())
  link.handle(toMain.release, id => {
    leases.get(id)!.release()
    leases.delete(id)
  })
  link.handle(toMain.watch, async id => {
    throw await leases.get(id)!.failure()
  })
  link.handle(toMain.notify, processId => passes.get(processId)?.read())
  link.onClose(() => {
    for (const pass of passes.values()) pass.cancel()
    for (const lease of leases.values()) lease.release()
  })
}
