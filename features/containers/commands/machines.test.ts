import assert from 'node:assert/strict'
import { test } from 'node:test'
import { quiet, type Terminal } from '../../../cli/terminal.ts'
import type { OfferedMachine } from '../client/machines.ts'
import { printMachines } from './machines.ts'

test('only a network with payments has a column of prices', () => {
  const machine = { edge: '192.0.2.1', cpu: 1, memoryBytes: 2 ** 30, priceInxt: 5, rttMs: null }
  const lastColumns = (hasPrices: boolean): string[] => {
    const lines: string[] = []
    const table: Terminal['table'] = (head, rows) => {
      lines.push(...[head, ...rows].map(cells => cells.slice(6).join('|')))
    }
    printMachines({ ...quiet, table }, [machine as OfferedMachine], hasPrices)
    return lines
  }
  assert.deepEqual(lastColumns(true), ['INXT a month|round trip|', '5|unknown|fits'])
  assert.deepEqual(lastColumns(false), ['round trip|', 'unknown|fits'])
})
