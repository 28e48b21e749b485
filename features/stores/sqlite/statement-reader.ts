// Splits SQL that arrives in parts into statements, by the rule of sqlite.org/c3ref/complete.html: a semicolon outside
// of quotes and comments ends a statement, and only `; END ;` ends a trigger.

import { sqliteLimits } from '../api/database-limits.ts'
import { SqlError } from './sql-error.ts'
import { fromFirstStatement, leadingWords } from './sql-text.ts'

const opening = /[;'"`[]|--|\/\*/g
const closings: Readonly<Record<string, string>> = { '[': ']', '--': '\n', '/*': '*/' }

export class StatementReader {
  /** Text after the last complete statement. */
  rest = ''

  /** Returns the statements that are complete now, each with the comments before it. */
  push(part: string): string[] {
    const text = this.rest + part
    const statements: string[] = []
    let start = 0
    let afterSemicolon = 0
    opening.lastIndex = 0
    for (let found = opening.exec(text); found !== null; found = opening.exec(text)) {
      const at = opening.lastIndex
      if (found[0] === ';') {
        const last = text.slice(afterSemicolon, at)
        if (afterSemicolon === start ? !beginsTrigger(last) : /^END\b/i.test(fromFirstStatement(last))) {
          statements.push(text.slice(start, at))
          start = at
        }
        afterSemicolon = at
        continue
      }
      const closing = closings[found[0]] ?? found[0]
      const end = text.indexOf(closing, at)
      if (end < 0) break
      opening.lastIndex = end + closing.length
    }
    this.rest = text.slice(start)
    if (this.rest.length > sqliteLimits.sqlLength) throw new SqlError('statement too long: SQLITE_TOOBIG')
    return statements
  }
}

const beginsTrigger = (sql: string): boolean =>
  leadingWords(sql, 1) !== 'INSERT' &&
  /^(EXPLAIN )?CREATE (TEMP |TEMPORARY )?TRIGGER\b/.test(leadingWords(sql, 4))
