// Reaches the SQL databases of a site through one of its edges, with the grant and the channel for stored values.

import { delay } from '../../../../base/io/clock.ts'
import { callEdge } from '../../../../base/io/edge-client.ts'
import { askInTurn } from '../../../../client/edges/ask-in-turn.ts'
import type { DatabaseAccess, ListedDatabase } from '../../../../services/key-value/api/database-requests.ts'
import { sqlAnswerMs } from '../../api/database-limits.ts'
import { databaseApi } from '../../api/databases.ts'
import type { ValueAccess } from '../site-values.ts'

/** The first request waits for the leader of the store. */
const listMs = 30_000
const runMs = sqlAnswerMs + 10_000
/** Edges take 50 requests a second from a command, and a large script has a thousand parts. */
const partMsMin = 25

/** All operations go to the first edge that answers, because a write must not be repeated. Faults of the edges. */
export function remoteDatabases(
  { name, edges, authorize }: ValueAccess,
  isPreview: boolean,
): Promise<DatabaseAccess & { readonly usable: ListedDatabase[] }> {
  const params = { name }
  return askInTurn(edges, async edge => {
    const read = async () => {
      const call = { params, body: { isPreview }, authorization: await authorize(), timeoutMs: listMs }
      return callEdge(edge, databaseApi.list, call)
    }
    const { databases, bound } = await read()
    // The live version may bind a database that no write has created yet.
    const unwritten = new Set(bound).difference(new Set(databases.map(({ name }) => name)))
    return {
      usable: [...databases, ...[...unwritten].map(name => ({ name, bytes: 0 }))],
      list: async () => [...(await read()).databases],
      async run({ database, action, input }) {
        const body = { isPreview, database, action, input: Buffer.from(input).toString() }
        const call = { params, body, authorization: await authorize(), timeoutMs: runMs }
        const pause = action === 'upload' || action === 'export' ? delay(partMsMin) : undefined
        const [{ answer, error }] = await Promise.all([callEdge(edge, databaseApi.run, call), pause])
        return { answer: answer === undefined ? undefined : Buffer.from(answer), error }
      },
    }
  })
}
