// `inxt resolver update`: makes the running resolver download or read its lists now.

import { callEdge } from '../../../base/io/edge-client.ts'
import { resolverApi } from '../../../local-resolver/api/routes.ts'
import { markFailed } from '../../standard-streams.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { ask, type ControlOptions } from './control.ts'
import { listText } from './list-text.ts'

/** The resolver limits each download, and takes the lists one after the other. */
const timeoutMs = 3_600_000

export async function resolverUpdate(list: string | undefined, options: ControlOptions): Promise<void> {
  const { lists } = await ask(options, resolver =>
    callEdge(resolver, resolverApi.updateLists, { body: { list }, timeoutMs }),
  )
  if (lists.some(({ result }) => result === 'failed')) markFailed()
  if (options.json) return printJson({ lists })
  const terminal = createTerminal()
  const colours = { updated: 'green', unchanged: 'dim', failed: 'red' } as const
  for (const one of lists)
    terminal.line(`  ${terminal.paint(colours[one.result], one.result.padEnd(11))}${listText(one)}`)
  if (lists.length === 0) terminal.line('  no list is switched on')
}
