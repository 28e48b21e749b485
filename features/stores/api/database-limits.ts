// The limits of databases, and the form of their pages. SQLite's sandbox loads this file, so it imports nothing.

const mib = 1024 * 1024

export const pageBytes = 4096
/** Between processes, each page follows its number, which has four bytes and counts from 1. */
export const recordBytes = 4 + pageBytes

/** Names that differ only in case are different databases, but the same file on some systems. */
export const fileNameOf = (database: string): string => `${Buffer.from(database).toString('hex')}.db`

/** An input and an answer must each fit into a message between edges. */
export const messageBytesMax = 8 * mib
/** SQL is longer than its rows: a blob takes twice its size, and a small number or NULL up to five times. */
export const scriptBytesMaxOf = (databaseBytesMax: number): number =>
  Math.max(128 * mib, 8 * databaseBytesMax)
/** An imported export may exceed the size limit by this factor, because its indexes are less dense than before. */
export const exportGrowthMax = 1.25
export const scriptPartBytes = mib
export const queryBytesMax = 100_000
export const queryMsMax = 10_000
/** Time limit of migrations and imports. */
export const scriptMsMax = 180_000
/** Longest wait for an answer, including its replication. Edges close a silent stream after five minutes. */
export const sqlAnswerMs = 290_000

/** Limits of Cloudflare's D1, except that a statement in a script may hold a maximum-size value. */
export const sqliteLimits = {
  length: 2_200_000,
  sqlLength: 8 * mib,
  column: 100,
  exprDepth: 100,
  compoundSelect: 5,
  vdbeOp: 25_000,
  functionArg: 127,
  attach: 0,
  likePatternLength: 50,
  variableNumber: 100,
  triggerDepth: 10,
}
