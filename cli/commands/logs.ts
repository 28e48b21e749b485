// `inxt logs`: what the functions of a site printed, or the requests of its visitors, at all its edges.

import type { LoggedRequest } from '../../base/api/proxy.ts'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { printableLines, printableText } from '../../base/text/printable-text.ts'
import type { LogRequest } from '../../client/edge-logs.ts'
import { openFunctionLog } from '../../client/function-log.ts'
import { openRequestLog } from '../../client/proxy/request-log.ts'
import { shutdownSignal } from '../../daemon/io/shutdown-signal.ts'
import { currentCaller } from '../command-caller.ts'
import type { AccountOptions } from '../open-chain.ts'
import { openPrivateWay } from '../private-way.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'

interface LogOptions extends AccountOptions {
  readonly json: boolean
  readonly follow: boolean
  readonly requests: boolean
  readonly fullAddresses: boolean
  readonly isApplication?: boolean
}

const pauseMs = 1000

/** With `follow` or `requests`, it runs until a signal arrives. */
export async function logs(typed: string | undefined, options: LogOptions): Promise<void> {
  if (options.fullAddresses && !options.requests)
    throw new Fault('input/invalid', '--full-addresses is only for --requests')
  const show = options.requests ? followRequests : showOutput
  await withLogRequest(await siteLabel(typed), options, request => show(request, options))
}

async function withLogRequest<T>(
  name: string,
  options: AccountOptions,
  use: (request: LogRequest) => Promise<T>,
): Promise<T> {
  await using stack = new AsyncDisposableStack()
  const way = await openPrivateWay(options, stack)
  const onMissing = ({ message }: Error): void => printWarning(`the lines of an edge are missing: ${message}`)
  return await use({ ...way, name, now: Date.now, onMissing })
}

async function showOutput(request: LogRequest, options: LogOptions): Promise<void> {
  const { name } = request
  const read = openFunctionLog(request)
  const lines = await read()
  if (options.json && !options.follow) return printJson({ name, lines })
  const print = printer<(typeof lines)[number]>(options, ({ level, text, request, requestId }) => [
    printableText(`  ${level.padEnd(5)}${request === undefined ? '' : `  ${request} ${requestId}`}`),
    printableLines(text),
  ])
  lines.forEach(print)
  const source = options.isApplication ? 'services' : 'functions'
  if (options.follow) await follow(read, print)
  else if (lines.length === 0) createTerminal().line(`The ${source} of ${name} have printed nothing yet.`)
}

async function followRequests(request: LogRequest, options: LogOptions): Promise<void> {
  const read = openRequestLog({
    ...request,
    addresses: options.fullAddresses ? 'full' : 'short',
    onDropped: (edge, count) =>
      printWarning(`${count} requests at ${edge} are missing, because there were too many`),
  })
  await read()
  createTerminal(process.stderr).line(`Following the requests for ${request.name}. Ctrl-C stops.`)
  await follow(
    read,
    printer<LoggedRequest & { edge: string }>(options, line => ['', requestText(line)]),
  )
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

async function follow<Line>(read: () => Promise<Line[]>, print: (line: Line) => void): Promise<void> {
  const stop = new AbortController()
  const signal = currentCaller()?.signal ?? stop.signal
  if (signal === stop.signal) void shutdownSignal().then(() => stop.abort())
  while (!signal.aborted) {
    await delay(pauseMs, signal)
    if (!signal.aborted) for (const line of await read()) print(line)
  }
}
