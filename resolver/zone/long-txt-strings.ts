// The strings of a TXT record as people and providers write them: longer than DNS allows, or with the wrong quotes.

import { quoted, shown, stringOctets, type Word } from '../wire/zone-file-words.ts'

const stringBytesMax = 255

/** Matches “ ” „ ‘ ’ in UTF-8, with one character per octet. */
const typographicQuote = /^\xe2\x80[\x98\x99\x9c\x9d\x9e]/

/** Splits strings that are too long, as mail servers and browsers join them again (RFC 7208 §3.3). */
export function textStrings(words: readonly Word[], note: (word: Word, message: string) => void): Word[] {
  const bare = words.find(({ raw }) => !raw.startsWith('"'))
  if (words.length > 1 && words[0]!.raw === 'v=spf1')
    note(words[0]!, 'mail servers join these words without spaces: write the text in quotes')
  else if (words.length > 1 && bare !== undefined && !typographicQuote.test(bare.raw))
    note(
      bare,
      `${shown(bare.raw)} is served as a string of its own: write text in quotes, and comments after ;`,
    )
  return words.flatMap(word => {
    if (typographicQuote.test(word.raw))
      note(word, 'typographic quotes are served as part of the text: write "…"')
    if (word.isBeforeComment && !word.raw.startsWith('"'))
      note(word, 'the text ends here, because ; begins a comment: write the text in quotes')
    if (word.raw.length <= stringBytesMax) return [word]
    const octets = stringOctets(word.raw)
    const parts = Array.from({ length: Math.ceil(octets.length / stringBytesMax) }, (_, i) =>
      octets.subarray(i * stringBytesMax, (i + 1) * stringBytesMax),
    )
    if (parts.length <= 1) return [word]
    note(word, `the string has ${octets.length} octets and is served as ${parts.length} strings`)
    return parts.map(part => ({ ...word, raw: quoted(part) }))
  })
}
