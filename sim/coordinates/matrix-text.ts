// Reads the rows of a latency matrix from text in the usual forms.
//
// Cells are separated by commas, semicolons, tabs or spaces. Comments begin with #, % or //. A first row or column of
// names is skipped. The lower half is enough. King files of p2psim have a line "1,2 85.3" for each pair. Every cell
// that is not a number above 0 counts as not measured.

import { Fault } from '../../base/fault.ts'

/** One row for each host, with NaN for pairs that were not measured. Throws `input/invalid`. */
export function readRows(name: string, text: string, sizeMax: number): number[][] {
  const lines = text
    .replace(/^\uFEFF/, '')
    .split(/\r\n|\r|\n/)
    .map(line => line.replace(/(#|%|\/\/).*/, ''))
    .filter(line => line.trim() !== '')
  return pairRows(name, lines, sizeMax) ?? tableRows(name, lines, sizeMax)
}

/** Returns undefined if the lines are not pairs of hosts. */
function pairRows(name: string, lines: readonly string[], sizeMax: number): number[][] | undefined {
  const pairs = lines
    .filter(line => !/^\s*(node|topology|failure)\b/i.test(line))
    .map(line => /^\s*(\d+)\s*,\s*(\d+)\s+(\S+)\s*$/.exec(line))
  if (pairs.length === 0 || pairs.some(pair => pair === null)) return undefined
  const names = new Set(pairs.flatMap(pair => [pair![1]!, pair![2]!]))
  const hosts = new Map([...names].map((host, i) => [host, i]))
  const cells = pairs.map(
    pair => [hosts.get(pair![1]!)!, hosts.get(pair![2]!)!, numberOf(pair![3]!)] as const,
  )
  requireSize(name, hosts.size, sizeMax)
  const rows = Array.from({ length: hosts.size }, () => new Array<number>(hosts.size).fill(Number.NaN))
  for (const [from, to, rttMs] of cells) rows[from]![to] = rttMs
  return rows
}

function tableRows(name: string, lines: readonly string[], sizeMax: number): number[][] {
  // Beside semicolons and tabs, a comma belongs to a number.
  const separator = [';', '\t', ','].find(mark => lines.some(line => line.includes(mark)))
  let rows = lines.map(line => (separator === undefined ? line.trim().split(/\s+/) : line.split(separator)))
  const isName = (cell: string): boolean =>
    /[a-z]/i.test(cell) && !isMissing(cell) && Number.isNaN(Number(cell))
  // A header has names only; a row of measurements has at least its own zero.
  const first = rows[0] ?? []
  const hasHeader = first.some(isName) && first.every(cell => isName(cell) || cell.trim() === '')
  if (hasHeader) rows = rows.slice(1)
  if (rows.length > 0 && rows.every(([cell = '']) => isName(cell))) rows = rows.map(row => row.slice(1))
  // Some programs end each line with a separator.
  if (rows.every(row => row.length === rows.length + 1 && row.at(-1)!.trim() === ''))
    rows = rows.map(row => row.slice(0, -1))
  // Spreadsheets may add empty rows.
  while (rows.length > (rows[0]?.length ?? 0) && rows.at(-1)!.every(cell => cell.trim() === ''))
    rows = rows.slice(0, -1)
  // The lower half of a symmetric matrix.
  if (rows.length > 1 && rows.every((row, i) => row.length === i + 1))
    rows = rows.map(row => [...row, ...Array<string>(rows.length - row.length).fill('')])
  requireSize(name, rows.length, sizeMax)
  rows.forEach((row, i) => {
    if (row.length === rows.length) return
    throw new Fault('input/invalid', `row ${i + 1} of ${name} has ${row.length} cells, not ${rows.length}`, {
      hint: 'A latency matrix has one row and one column for each host.',
    })
  })
  return rows.map(row => row.map(numberOf))
}

function requireSize(name: string, size: number, sizeMax: number): void {
  if (size >= 5 && size <= sizeMax) return
  throw new Fault('input/invalid', `${name} has ${size} rows; 5 to ${sizeMax} are supported`)
}

function isMissing(cell: string): boolean {
  return /^\s*"?(nan|null|none|na|n\/a|inf|infinity|x|)"?\s*$/i.test(cell)
}

function numberOf(cell: string): number {
  const text = cell.trim().replace(/^"(.*)"$/, '$1')
  const value = Number(text.replace(/^(\d+),(\d+)$/, '$1.$2') || Number.NaN)
  return value > 0 && Number.isFinite(value) ? value : Number.NaN
}
