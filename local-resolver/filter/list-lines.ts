// The lines of a list whose text comes in pieces, so that a large list is never in memory as a whole. Lines end with
// LF, CRLF, or CR.

/** Pieces may end anywhere, and can be iterated more than once. */
export type ListText = string | Iterable<string>

/** Far above the limit of a rule, so that a line that is cut is still too long, unless the rest is a comment. */
const keptCharactersMax = 65_536

const piecesOf = (text: ListText): Iterable<string> => (typeof text === 'string' ? [text] : text)

export function* linesOf(text: ListText): Iterable<string> {
  const lineEnd = /\r\n?|\n/g
  let begun = ''
  let isAfterCr = false
  for (const piece of piecesOf(text)) {
    let at = isAfterCr && piece.startsWith('\n') ? 1 : 0
    lineEnd.lastIndex = at
    for (let end = lineEnd.exec(piece); end !== null; end = lineEnd.exec(piece)) {
      yield begun + piece.slice(at, end.index)
      begun = ''
      at = lineEnd.lastIndex
    }
    if (begun.length < keptCharactersMax) begun += piece.slice(at)
    isAfterCr = piece.endsWith('\r')
  }
  yield begun
}

/** Returns for each piece the number of the line in which it begins. */
export function firstLinesOf(text: ListText): number[] {
  const firstLines: number[] = []
  let line = 1
  let isAfterCr = false
  for (const piece of piecesOf(text)) {
    if (isAfterCr && piece.startsWith('\n')) line--
    firstLines.push(line)
    line += piece.match(/\r\n?|\n/g)?.length ?? 0
    isAfterCr = piece.endsWith('\r')
  }
  return firstLines
}

/** Returns whether the text contains one of `words`, also across two pieces. */
export function includesAny(text: ListText, words: readonly string[]): boolean {
  const overlap = Math.max(...words.map(word => word.length))
  let before = ''
  for (const piece of piecesOf(text)) {
    const joined = before + piece
    if (words.some(word => joined.includes(word))) return true
    before = joined.slice(-overlap)
  }
  return false
}
