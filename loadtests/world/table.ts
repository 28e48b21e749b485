// Formats the lines of the benchmark as a Markdown table, whose columns are also aligned in a terminal.

import type { Line } from './row.ts'

const textOf = (cell: number | string = ''): string => (typeof cell === 'number' ? cell.toFixed(0) : cell)

export function tableOf(lines: readonly Line<number | string>[]): string {
  const columns = [...new Set(lines.flatMap(({ cells }) => Object.keys(cells)))]
  const labelWidth = Math.max(...lines.map(({ label }) => label.length))
  const widthOf = (column: string): number =>
    Math.max(column.length, ...lines.map(({ cells }) => textOf(cells[column]).length))
  const format = (label: string, cellOf: (column: string) => string): string =>
    `| ${[label.padEnd(labelWidth), ...columns.map(column => cellOf(column).padStart(widthOf(column)))].join(' | ')} |`
  return [
    format('', column => column),
    format('-'.repeat(labelWidth), column => ':'.padStart(widthOf(column), '-')),
    ...lines.map(({ label, cells }) => format(label, column => textOf(cells[column]))),
  ].join('\n')
}
