// The limits of databases, and the form of their pages. SQLite's sandbox loads this file, so it imports nothing.

const mib = 1024 * 1024

export const pageBytes = 4096
/** Between processes, each page follows its number, which has four bytes and counts from 1. */
export const recordBytes = 4 + pageBytes

/** An input and an answer must each fit into a message between edges. */
export const messageBytesMax = 8 * mib
export const scriptBytesMax = 128 * mib
export const scriptPartBytes = mib
export const queryBytesMax = 100_000

/** These are the limits of Cloudflare's D1, except that a script may have a statement with the largest value. */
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
