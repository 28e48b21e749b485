// The errors of SQL, in the words of Cloudflare's D1, because programs look for them.

/** An error caused by the author of the SQL. */
export class SqlError extends Error {}

export class DamagedCopy extends SqlError {
  constructor() {
    super('the file of the database has the wrong size: SQLITE_CORRUPT')
  }
}

/** Result codes, from sqlite.org/rescode.html. */
const codes: Readonly<Record<number, string>> = {
  6: 'LOCKED',
  7: 'NOMEM',
  8: 'READONLY',
  10: 'IOERR',
  11: 'CORRUPT',
  13: 'FULL',
  14: 'CANTOPEN',
  18: 'TOOBIG',
  19: 'CONSTRAINT',
  20: 'MISMATCH',
  23: 'AUTH',
  25: 'RANGE',
  26: 'NOTADB',
}
const constraints =
  'CHECK COMMITHOOK FOREIGNKEY FUNCTION NOTNULL PRIMARYKEY TRIGGER UNIQUE VTAB ROWID PINNED DATATYPE'

/** Returns the causes on which the edge acts. A site's own SQL can cause extended codes of damage, in FTS5. */
export function causeOf(error: unknown): 'damage' | 'size' | undefined {
  const { errcode, cause } = Object(error)
  if (error instanceof DamagedCopy || codes[errcode] === 'CORRUPT' || codes[errcode] === 'NOTADB')
    return 'damage'
  return codes[errcode] === 'FULL' ? 'size' : cause && causeOf(cause)
}

/** Throws any error that is neither SQLite's nor the author's. */
export function errorText(error: unknown): string {
  if (error instanceof SqlError) return error.message
  const { message, errcode } = error as Error & { errcode?: number }
  if (errcode === undefined) throw error
  const code = codes[errcode & 0xff] ?? 'ERROR'
  const kind = code === 'CONSTRAINT' && constraints.split(' ')[(errcode >> 8) - 1]
  return `${message}: SQLITE_${code}${kind ? ` (extended: SQLITE_CONSTRAINT_${kind})` : ''}`
}
