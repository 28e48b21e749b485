// Breaks the paragraphs and list items of generated pages, as an author would.

const lineLengthMax = 120

/** Breaks only between words, and never inside a code span or the text of a link. */
export function wrapped(text: string, indent = ''): string {
  const lines: string[] = []
  for (const word of text.match(/(?:\[[^\]]*\]\(|`[^`]*`|\S)+/g) ?? []) {
    const last = lines.at(-1)
    // At the start of a line, Markdown would read such a word as a list item.
    const mustStay = /^([-+>]|\d+\.)$/.test(word)
    if (last === undefined) lines.push(word)
    else if (mustStay || last.length + word.length < lineLengthMax) lines[lines.length - 1] += ` ${word}`
    else lines.push(indent + word)
  }
  return lines.join('\n')
}
