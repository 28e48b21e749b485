// Random text for property tests, lone surrogates included.

import * as fc from 'fast-check'

/** Replaces `fc.string({ unit: 'binary' })`, which takes a second to fill a table of all characters. */
export function anyText(maxLength = 10): fc.Arbitrary<string> {
  return fc.array(fc.nat(0x10ffff), { maxLength }).map(points => String.fromCodePoint(...points))
}
