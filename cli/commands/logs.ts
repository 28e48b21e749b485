// `inxt logs`: what the functions of a site printed, at all its edges.

import { delay } from '../../base/io/clock.ts'
import { printableLines, printableText } from '../../base/text/printable-text.ts'
import { openFunctionLog } from '../../client/function-log.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import { shutdownSignal } from '../../daemon/io/shutdown-signal.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'

const pauseMs = 1000

/** With `follow`, it runs until a signal arrives. */
export async function logs(
  typed: string | undefined,
  options: AccountOptions & { json: boolean; follow: boolean },
): Promise<void> {
  const name = await siteLabel(typed)
  const { edges } = await findEdges(options)
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  await using channel = await PrivateEdges.open(chain)
  const way = await channel.wayTo(edges, printWarning)
  const onMissing = ({ message }: Error): void => printWarning(`the lines of an edge are missing: ${message}`)
  const read = openFunctionLog({ ...way, wallet, name, now: Date.now, onMissing })
  const terminal = createTerminal()
  const lines = await read()
  if (options.json && !options.follow) return printJson({ name, lines })
  const print = (all: typeof lines): void => {
    for (const line of all) {
      if (options.json) terminal.line(JSON.stringify(line))
      else {
        const { edge, at, level, text } = line
        const head = `${new Date(at).toISOString()}  ${edge.padEnd(15)}  ${printableText(level).padEnd(5)}`
        terminal.line(`${terminal.paint('dim', head)}  ${printableLines(text)}`)
      }
    }
  }
  print(lines)
  if (!options.follow) {
    if (lines.length === 0) terminal.line(`The functions of ${name} have printed nothing yet.`)
    return
  }
  const stop = new AbortController()
  void shutdownSignal().then(() => stop.abort())
  while (!stop.signal.aborted) {
    await delay(pauseMs, stop.signal)
    if (!stop.signal.aborted) print(await read())
  }
}
