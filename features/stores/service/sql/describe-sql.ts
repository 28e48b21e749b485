// Describes the database request of a command for the history. Of its SQL, only the verbs are named.

import * as v from 'valibot'
import type { Publisher } from '../../../../services/host.ts'
import type { Operations } from '../../../../services/key-value/api/database-operations.ts'

type Description = Parameters<Publisher['record']>

const descriptions: Partial<Record<keyof Operations, Description>> = {
  migrate: ['sql', 'ran migrations in'],
  import: ['sql', 'imported SQL into'],
  export: ['read', 'exported'],
  replace: ['deletion', 'replaced'],
  delete: ['deletion', 'deleted'],
  restore: ['deletion', 'restored'],
}

const query = v.object({ sql: v.string() })
const queries = v.pipe(v.string(), v.parseJson(), v.union([v.array(query), query]))
/** Strings, quoted names, comments, and the clauses of foreign keys and upserts. */
const ignored =
  /'[^']*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|--[^\n]*|\/\*.*?(?:\*\/|$)|\b(?:on|do) (?:delete|update)\b/gis
const verbs = ['ALTER', 'CREATE', 'DELETE', 'DROP', 'INSERT', 'REPLACE', 'UPDATE']
/** Longer requests would hold up the main thread. */
const inspectedLengthMax = 256 * 1024

/** Returns the kind of entry, and the words before the name of the database. Undefined for a preparatory step. */
export function describeSql(action: keyof Operations, input: string): Description | undefined {
  if (action !== 'query' && action !== 'execute') return descriptions[action]
  const parsed = input.length <= inspectedLengthMax ? v.safeParse(queries, input) : undefined
  if (!parsed?.success) return ['sql', 'ran SQL in']
  const text = [parsed.output]
    .flat()
    .map(({ sql }) => sql.replace(ignored, ' '))
    .join(' ')
  // `replace(` is a function.
  const found = verbs.filter(verb => new RegExp(`\\b${verb}\\b(?!\\()`, 'i').test(text))
  if (found.length === 0) return ['read', 'queried']
  return [
    found.includes('DROP') || found.includes('DELETE') ? 'deletion' : 'sql',
    `ran ${found.join(', ')} in`,
  ]
}
