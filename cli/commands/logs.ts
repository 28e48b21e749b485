// `inxt logs`: what the functions of a site printed, or the requests of its visitors, at all its edges.

import type { LoggedRequest } from '../../base/api/request-log.ts'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { printableLines, printableText } from '../../base/text/printable-text.ts'
import type { FunctionLogLine } from '../../client/function-log.ts'
import { followLogs, followRequests, type RequestLogLine, readLogs } from '../../client/site-logs.ts'
import type { SiteRequest } from '../../client/site-request.ts'
import { shutdownSignal } from '../../daemon/io/shutdown-signal.ts'
import type { AccountOptions } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { requestFor } from '../request-for.ts'
import { createTerminal, printJson } from '../terminal.ts'

interface LogOptions extends AccountOptions {
  readonly json: boolean
  readonly follow: boolean
  readonly requests: boolean
  readonly fullAddresses: boolean
  readonly isApplication?: boolean
}

/** With `follow` or `requests`, it runs until a signal arrives. */
export async function logs(typed: string | undefined, options: LogOptions): Promise<void> {
  if (options.fullAddresses && !options.requests)
    throw new Fault('input/invalid', '--full-addresses is only for --requests')
  const site = await siteLabel(typed)
  const request = { ...(await requestFor(options)), site }
  await (options.requests ? showRequests : showOutput)(request, options)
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

function requestText({ client, status, cache, ms, bytes, method, url }: LoggedRequest): string {
  const size = bytes === null ? '-' : sizeText(bytes)
  const columns = [
    client.padEnd(18),
    status,
    cache.padEnd(11),
    `${ms.toFixed(1)} ms`.padStart(9),
    size.padStart(8),
  ]
  return printableText(`${columns.join('  ')}  ${method} ${url}`)
}

/** `describe` returns the end of the dimmed head of a line, and its text. */
function printer<Line extends { readonly edge: string; readonly at: number }>(
  { json }: LogOptions,
  describe: (line: Line) => [head: string, text: string],
): (line: Line) => void {
  const terminal = createTerminal()
  return line => {
    if (json) return terminal.line(JSON.stringify(line))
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
