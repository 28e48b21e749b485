// `inxt logs`: what the functions of a site printed, or the requests of its visitors, at all its edges.

import { once } from 'node:events'
import { Fault } from '../../../base/fault.ts'
import { typedLine } from '../../../base/io/shell.ts'
import { shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { counted } from '../../../base/text/counted.ts'
import { printableJson, printableLines, printableText } from '../../../base/text/printable-text.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import type { ExportFormat } from '../../../client/request-log/export-formats.ts'
import { exportRequests } from '../../../client/request-log/export-requests.ts'
import type { FunctionLogLine } from '../../../client/request-log/function-log.ts'
import { type RequestQuery, readRequests } from '../../../client/request-log/read-requests.ts'
import {
  followLogs,
  followRequests,
  type RequestLogLine,
  readLogs,
} from '../../../client/request-log/site-logs.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { printCountrySource } from '../usage/country-source.ts'
import { requestText, summaryLines } from './request-lines.ts'

const filters = ['id', 'client', 'status', 'path', 'country', 'edge', 'limit'] as const

interface LogOptions extends AccountOptions, Pick<RequestQuery, (typeof filters)[number]> {
  /** Ages in ms. */
  readonly since?: number
  readonly until?: number
  readonly slower?: number
  readonly export?: ExportFormat
  readonly json: boolean
  readonly follow: boolean
  readonly requests: boolean
  readonly fullAddresses: boolean
  readonly isApplication?: boolean
}

const searchFlags = ['export', 'since', 'until', 'slower', ...filters] as const

function queryOf({ since, until, slower, fullAddresses, ...options }: LogOptions): RequestQuery {
  const given = Object.fromEntries(filters.map(flag => [flag, options[flag]]))
  return { ...given, sinceMs: since, untilMs: until, slowerThanMs: slower, fullAddresses }
}

/** Runs until a signal arrives with `follow`, or with `requests` and no search. */
export async function logs(typed: string | undefined, options: LogOptions): Promise<void> {
  if (options.fullAddresses && !options.requests)
    throw new Fault('input/invalid', '--full-addresses is only for --requests')
  const search = searchFlags.find(flag => options[flag] !== undefined)
  if (search && (!options.requests || options.follow))
    throw new Fault('input/invalid', `--${search} searches past requests`, {
      hint: 'Use it with --requests, and without --follow.',
    })
  if (options.export !== undefined && (options.limit !== undefined || options.json))
    throw new Fault('input/invalid', `--export cannot be used with ${options.json ? '--json' : '--limit'}`, {
      hint: 'An export has every line that matches. For JSON, use --export jsonl.',
    })
  const site = await siteLabel(typed)
  const request = { ...(await requestFor(options)), site }
  if (options.export !== undefined) return writeExport(request, options, options.export)
  await (search ? showPastRequests : options.requests ? showRequests : showOutput)(request, options)
}

async function showOutput(request: SiteRequest, options: LogOptions): Promise<void> {
  const print = printer<FunctionLogLine>(options, ({ level, text, request, requestId }) => [
    printableText(`  ${level.padEnd(5)}${request === undefined ? '' : `  ${request} ${requestId}`}`),
    printableLines(text),
  ])
  if (options.follow) return followLogs({ ...request, ...untilSignal(print) })
  const name = request.site
  const lines = await readLogs(request)
  if (options.json) return printJson({ name, lines })
  lines.forEach(print)
  const source = options.isApplication ? 'services' : 'functions'
  if (lines.length === 0) createTerminal().line(`The ${source} of ${name} have printed nothing yet.`)
}

function showRequests(request: SiteRequest, options: LogOptions): Promise<void> {
  const following = untilSignal(
    printer<RequestLogLine>(options, line => ['', requestText(line)]),
    () => createTerminal(process.stderr).line(`Following the requests for ${request.site}. Ctrl-C stops.`),
  )
  return followRequests({ ...request, ...following, fullAddresses: options.fullAddresses })
}

async function showPastRequests(request: SiteRequest, options: LogOptions): Promise<void> {
  const past = await readRequests({ ...request, ...queryOf(options) })
  if (options.json) return printJson(past)
  past.requests.forEach(printer<RequestLogLine>(options, line => ['', requestText(line)]))
  const terminal = createTerminal()
  if (past.total === 0) terminal.line(`The log of ${past.site} has no matching request.`)
  else if (options.id !== undefined) return
  else {
    const flags = (['network', 'data'] as const).flatMap(flag =>
      options[flag] ? [`--${flag}`, options[flag]] : [],
    )
    for (const line of summaryLines(past, typedLine(flags))) terminal.line(line)
  }
  terminal.line(terminal.paint('dim', 'Removing a server removes its part of the log.'))
  if (past.requests.some(({ country }) => country !== undefined)) await printCountrySource(request.network)
  for (const note of past.notes) printWarning(printableText(note))
}

/** Standard output has only the file. Exits with 1 if an edge stores no requests. */
async function writeExport(request: SiteRequest, options: LogOptions, format: ExportFormat): Promise<void> {
  const query = queryOf(options)
  const write = (text: string) => process.stdout.write(text) || once(process.stdout, 'drain')
  const { lines, isComplete, notes, edges } = await exportRequests({ ...request, ...query, format, write })
  const beginsAt = Math.max(0, ...edges.map(edge => edge.beginsAt ?? 0))
  const start =
    beginsAt === 0 ? '' : ` The logs of all edges reach back to ${new Date(beginsAt).toISOString()}.`
  createTerminal(process.stderr).line(
    `Exported ${counted(lines, 'line')}.${isComplete ? start : ' The export is incomplete.'}`,
  )
  for (const note of notes) printWarning(printableText(note))
  if (edges.some(({ state }) => state === 'off')) process.exitCode = 1
}

/** `describe` returns the end of the dimmed head of a line, and its text. */
function printer<Line extends { readonly edge: string; readonly at: number }>(
  { json }: LogOptions,
  describe: (line: Line) => [head: string, text: string],
): (line: Line) => void {
  const terminal = createTerminal()
  return line => {
    if (json) return terminal.line(printableJson(JSON.stringify(line)))
    const [more, text] = describe(line)
    const head = `${new Date(line.at).toISOString()}  ${line.edge.padEnd(15)}${more}`
    terminal.line(`${terminal.paint('dim', head)}  ${text}`)
  }
}

/** Until the edges have answered, Ctrl-C ends the process at once. */
function untilSignal<Line>(print: (line: Line) => void, onStart = () => {}) {
  const stop = new AbortController()
  let hasStarted = false
  const onLines = (lines: readonly Line[]): void => {
    if (!hasStarted) {
      hasStarted = true
      void shutdownSignal().then(() => stop.abort())
      onStart()
    }
    for (const line of lines) print(line)
  }
  return { signal: stop.signal, onLines }
}
