// Carries the lines about work that a shutdown cut off to the next start, because the logs of sites are only in memory.

import * as v from 'valibot'
import type { Host } from '../../../services/host.ts'

const lineSchema = v.object({ tenure: v.string(), at: v.number(), text: v.string() })
const fileSchema = v.object({ version: v.literal(1), lines: v.array(lineSchema) })

/** Returns the function that adds a line. Open it before the processes, so that it closes after them. */
export async function openShutdownLog(host: Host): Promise<(tenure: string, text: string) => void> {
  const lines: v.InferOutput<typeof lineSchema>[] = []
  const file = await host.openStateFile('cut-off-work.json', {
    parse: json => (v.is(fileSchema, json) ? json.lines : undefined),
    text: () => JSON.stringify({ version: 1, lines }),
  })
  for (const { tenure, ...line } of file.restored) host.sites.logs.add(tenure, { level: 'error', ...line })
  if (file.restored.length > 0) file.write()
  host.stack.defer(() => file.close())
  return (tenure, text) => {
    lines.push({ tenure, at: host.date(), text: `the edge shut down: ${text}` })
    file.write()
  }
}
