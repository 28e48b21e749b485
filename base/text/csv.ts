// Recognises a table that was given in place of another file, so that an error can name it.

const cell = String.raw`(?:"[^"\r\n]{0,200}"|[\p{L}\p{N}_/*][\p{L}\p{N}_/*.:() -]{0,200})`
const firstRow = new RegExp(
  String.raw`^\s*(?:sep=.|${cell}(?:[,;] ?${cell})+[,;]*|[a-z]\w*(?:\t\w+)+)[ \r]*$`,
  'iu',
)

/** Only for a text that could not be read: some valid lines of other formats look the same. */
export function looksLikeCsv(text: string): boolean {
  const lines = text.slice(0, 2000).split('\n', 6)
  const rows = lines.filter(line => !/^\s*(\/\/|\/\*\s)/.test(line) && firstRow.test(line))
  // A title may stand above the table.
  return rows.length > 1 || rows[0] === lines[0]
}

export const csvNote = 'the file looks like a table (CSV)'
