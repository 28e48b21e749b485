// Text from others, made safe to show: in a terminal, a log or a page it must only be text.
//
// Control sequences can move the cursor, rename the window or paste commands. Bidirectional marks reorder what is read.
// Line breaks forge whole lines. `printableText` replaces each such character by its JavaScript escape, such as `\x1b`.

/**
 * Control characters (C0, DEL, C1), marks that change the direction of text or are invisible, and line separators.
 * Zero-width joiners are allowed, because emoji and some scripts need them.
 */
const unsafe = new RegExp(
  [
    '[\\0-\\x1f\\x7f-\\x9f\\u061c\\u200b\\u200e\\u200f\\u2028-\\u202e\\u2060-\\u206f\\ufeff\\ufff9-\\ufffb]',
    // Half of a surrogate pair.
    '[\\ud800-\\udbff](?![\\udc00-\\udfff])',
    '(?<![\\ud800-\\udbff])[\\udc00-\\udfff]',
  ].join('|'),
  'g',
)

const shortEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

function escaped(character: string): string {
  const code = character.charCodeAt(0)
  const hex = code.toString(16)
  return (
    shortEscapes[character] ?? (code < 0x100 ? `\\x${hex.padStart(2, '0')}` : `\\u${hex.padStart(4, '0')}`)
  )
}

/** Use it for text that must stay on one line. */
export function printableText(text: string): string {
  return text.replace(unsafe, escaped)
}

/** Use it for text that may have several lines. */
export function printableLines(text: string): string {
  return text.replace(unsafe, character => (character === '\n' ? character : escaped(character)))
}

/** Escapes the characters that JSON.stringify leaves as they are. The result is the same JSON value. */
export function printableJson(json: string): string {
  return json.replace(unsafe, character =>
    character < ' ' ? character : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
