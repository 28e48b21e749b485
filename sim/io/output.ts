// Formats the results of the simulations.

/** Indents the rows of a table, and makes each column as wide as its longest cell. */
export function aligned(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map(row => row[column]!.length)))
  return rows.map(row => `  ${row.map((cell, i) => cell.padEnd(widths[i]!)).join('  ')}`.trimEnd()).join('\n')
}

/** A row of a table whose rows are printed one by one. Each cell ends where its head ends. */
export function rowUnder(heads: readonly string[], cells: readonly (string | number)[] = heads): string {
  return cells.map((cell, i) => String(cell).padStart(heads[i]!.length + 2)).join('')
}

/** Ends a simulation with what its figures mean. Every claim in `text` must follow from the figures of this run. */
export function printConclusion(text: string): void {
  console.log(`\n${text.replaceAll(/(.{1,110})(?: |$)/g, '$1\n').trimEnd()}`)
}

export function printJson(value: unknown): void {
  console.log(JSON.stringify(value))
}

/** Prints the errors. If there are any, the exit code is 1. */
export function failWith(errors: readonly string[]): void {
  for (const error of errors) console.error(error)
  if (errors.length > 0) process.exitCode = 1
}
