// Copies a string so that it does not retain its parent.
//
// V8 slices strings without copying. A 16-character name cut from a request head would keep the whole head (up to 16
// KiB) in memory, a thousand times its size. Everything that outlives the request is therefore copied.

/** V8 copies shorter slices by itself. */
const slicedCharactersMin = 13

export function detachedString(piece: string): string {
  if (piece.length < slicedCharactersMin) return piece
  // `join` writes a new string if it has two parts that are not empty.
  return [piece.slice(0, 1), piece.slice(1)].join('')
}
