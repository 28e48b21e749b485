// Writes lines into the request log of a stopped edge. Real requests would take hours, because edges sample them.

import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { BatchTable } from '../../services/request-log/io/batch-table.ts'
import type { Batch, CountedLine } from '../../services/request-log/request-sampler.ts'

const batchLines = 250

/** The lines are variants of one that the edge has logged for `host`. */
export function fillLog(data: string, host: string, lines: number): void {
  using database = new DatabaseSync(join(data, 'requests.sqlite'))
  database.exec('PRAGMA synchronous = OFF')
  const found = database.prepare('SELECT tenure, text FROM batches WHERE instr(text, ?)').get(host)
  const { tenure, text } = found as unknown as Batch
  const [, model] = (JSON.parse(text) as CountedLine[]).find(([, { url }]) => url.includes(host))!
  const table = new BatchTable(database)
  for (let done = 0; done < lines; done += batchLines) {
    const at = Date.now()
    const batch = Array.from({ length: Math.min(batchLines, lines - done) }, (_, i): CountedLine => {
      const url = `https://${host}/${(done + i) % 1000}`
      return [1, { ...model, at, client: `198.51.100.${i}`, url }]
    })
    Array.from(table.add([{ tenure, lastAt: at, text: JSON.stringify(batch) }], Number.POSITIVE_INFINITY))
  }
}
