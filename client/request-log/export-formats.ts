// Writes lines of the request log as JSON Lines or as CSV (RFC 4180). Visitors choose much of their text.

import { printableJson, printableText } from '../../base/text/printable-text.ts'
import type { RequestLogLine } from './site-logs.ts'

const columns = [
  ...['edge', 'client', 'country', 'method', 'url', 'status', 'cache', 'bytes', 'ms', 'totalMs', 'origin'],
  ...['originMs', 'referrer', 'agent', 'rule', 'reason', 'id', 'count'],
] as const satisfies readonly (keyof RequestLogLine)[]

export const exportFormats = {
  jsonl: { head: '', line: (line: RequestLogLine) => `${printableJson(JSON.stringify(line))}\n` },
  csv: { head: `time,${columns.join()}\r\n`, line: csvLine },
}

export type ExportFormat = keyof typeof exportFormats

function csvLine(line: RequestLogLine): string {
  const all = { ...line, count: line.count ?? 1 }
  return `${new Date(line.at).toISOString()},${columns.map(column => csvCell(all[column])).join()}\r\n`
}

/** The start of a formula, also in full-width characters (OWASP, "CSV Injection"). */
const formula = /^[\s"]*[=+\-@＝＋－＠]/
/** Where the list separator is a semicolon, a spreadsheet begins a cell after each one, in spite of the quotes. */
const laterFormula = /;(?="*[=+\-@＝＋－＠]|[\s"]*[=＝])/g
/** Text that a spreadsheet would turn into a number or a truth value. */
const value = /^\s*(\d*\.?\d+(e[+-]?\d+)?|true|false)\s*$/i

function csvCell(cell: string | number | null | undefined): string {
  if (typeof cell !== 'string') return `${cell ?? ''}`
  const text = printableText(cell).replace(laterFormula, ";'")
  return `"${formula.test(text) || value.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
}
