// Formats the lines of the benchmark as a Markdown table, whose columns are also aligned in a terminal.

import type { Line } from './row.ts'

export function tableOf(lines: readonly Line[]): string {
  const columns = [...new Set(lines.flatMap(({ cells }) => Object.keys(cells)))]
  const labelWidth = Math.max(...lines.map(({ label }) => label.length))
  const format = (label: string, cellOf: (column: string) => string): string =>
    `| ${[label.padEnd(labelWidth), ...columns.map(column => cellOf(column).padStart(column.length))].join(' | ')} |`
  return [
    format('', column => column),
    format('-'.repeat(labelWidth), column => ':'.padStart(column.length, '-')),
    ...lines.map(({ label, cells }) => format(label, column => cells[column]?.toFixed(0) ?? '')),
  ].join('\n')
}
