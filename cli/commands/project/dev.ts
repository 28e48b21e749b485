// `inxt dev`: serves the site on this machine as edges will serve it, with its rules and functions. After each change
// it builds the project again and reloads open pages.

import { isFault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { silentLog } from '../../../base/io/log.ts'
import { shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { createMeter } from '../../../base/meter.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { prepareFolder } from '../../../client/project/folder-request.ts'
import { Project } from '../../../client/project/project.ts'
import { ProjectSources } from '../../../client/project/project-sources.ts'
import { chosenEnvironment } from '../../../client/project/read-project.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { limitsOf } from '../../../daemon/http/http-listeners.ts'
import { withLiveReload } from '../../../daemon/standalone/live-reload.ts'
import { openFolder } from '../../../daemon/standalone/site-folder.ts'
import { type HttpServer, type ServeOptions, serveHttp } from '../../../edge/io/server.ts'
import type { LogLine } from '../../../services/site-logs.ts'
import { openProject } from '../../project.ts'
import { createTerminal, printFault, printNote } from '../../terminal.ts'

interface DevOptions {
  port?: number
  build: boolean
  env?: string
}

const firstPort = 3000
const portsTried = 20
/** Debounce interval: a build writes many files, so a change counts only after a check finds nothing new. */
const checkMs = 150
/** While nothing changes, the pause between two checks is this many times as long as one takes. */
const checkCost = 50

/** Runs until a signal. Faults: input/invalid, config/*, build/failed, net/port-taken. */
export async function dev(typed: string | undefined, options: DevOptions): Promise<void> {
  const {
    file,
    project,
    folder: named,
    build,
  } = await openProject(typed, 'Name it: inxt dev ./site', {
    env: chosenEnvironment(options.env),
    isWatched: true,
  })
  const url = `http://localhost:${options.port ?? firstPort}`
  const rebuild = options.build && build ? () => build({ url, siteUrl: url }) : undefined
  const sources = project && (await ProjectSources.open(project.root, rebuild))
  const { settings } = await readSettings({ set: ['functions.sandbox=optional'] })
  const stopped = shutdownSignal()
  await using stack = new AsyncDisposableStack()
  const meter = createMeter()
  const log = silentLog
  const terminal = createTerminal()
  const onFunctionLog = ({ level, text, request, requestId }: LogLine): void => {
    const head = terminal.paint(level === 'log' ? 'dim' : 'red', level.padEnd(5))
    const name =
      request === undefined ? '' : terminal.paint('dim', printableLines(`${request} ${requestId}  `))
    terminal.line(`  ${head} ${name}${printableLines(text)}`)
  }
  const shown = new Set<string>()
  const onNotes = (notes: readonly string[]): void => {
    for (const note of notes.filter(one => !shown.has(one))) {
      shown.add(note)
      printNote(terminal, note)
    }
  }
  let folder = named ?? '.'
  const prepare = async () => {
    // The configuration of a host may have changed, too.
    const current = project && (await Project.open(project.root, project.target))
    const prepared = await prepareFolder(current, named, { skipUnsupported: true })
    onNotes(prepared.notes)
    folder = prepared.folder
    sources?.leaveOut(folder)
    return { ...prepared, ignore: file.ignore ?? [] }
  }
  const served = { folder, projectFolder: '.', prepare, reachesLocalhost: true, onNotes, onFunctionLog }
  const site = await openFolder({ ...served, settings, meter, log, stack })
  let built = await sources?.version()
  const { handler, changed } = withLiveReload(site.handler, site.root, realClock.after)
  const server = await listen(options.port, { ingress: handler, limits: limitsOf(settings), meter, log })
  stack.defer(() => server.close(0))

  terminal.line(
    `\n  ${folder} as edges will serve it: ${terminal.paint('cyan', `http://localhost:${server.port}/`)}`,
  )
  terminal.line('  Pages reload after a change. Ctrl-C stops the server.\n')
  const reload = async (): Promise<void> => {
    const before = site.root()
    try {
      const now = await sources?.version()
      const isStale = now !== built
      built = now
      if (isStale) await rebuild?.()
      await site.reload()
    } catch (error) {
      if (!isFault(error)) throw error
      return printFault(error)
    }
    if (site.root() === before) return
    changed()
    terminal.line(`  ${new Date().toTimeString().slice(0, 8)}  changed`)
  }
  // A build that failed may have removed the folder of the site.
  const version = async () => `${await sources?.version()} ${await site.version().catch(withoutFault)}`
  stack.defer(followVersion(version, reload))
  await stopped
}

async function listen(
  port: number | undefined,
  options: Omit<ServeOptions, 'address' | 'port'>,
): Promise<HttpServer> {
  for (let next = port ?? firstPort; ; next++) {
    try {
      return await serveHttp({ ...options, address: '127.0.0.1', port: next })
    } catch (error) {
      const isLast = port !== undefined || next >= firstPort + portsTried
      if (isLast || !isFault(error, 'net/port-taken')) throw error
    }
  }
}

/**
 * Calls `action` when `version` changes, one call at a time. Returns a function that stops polling. File system events
 * would be faster, but Node.js misses files that editors replace.
 */
function followVersion(version: () => Promise<string>, action: () => Promise<void>): () => void {
  const end = new AbortController()
  const follow = async (): Promise<void> => {
    let reported = await version()
    let before = reported
    for (let waitMs = checkMs; !end.signal.aborted;) {
      await delay(waitMs, end.signal)
      const startedAt = realClock.now()
      // While a build empties the folder, it may not exist.
      const now = await version().catch(() => before)
      const isSettled = now === before
      waitMs = isSettled ? Math.max(checkMs, checkCost * (realClock.now() - startedAt)) : checkMs
      before = now
      if (!isSettled || now === reported || end.signal.aborted) continue
      reported = now
      await action()
    }
  }
  void follow()
  return () => end.abort()
}
