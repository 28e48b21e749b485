import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseQuantity, quantityText } from './units.ts'

describe('units', () => {
  test('a size or a duration is converted to the unit of the setting', () => {
    for (const [text, unit, value] of [
      ['128MiB', 'bytes', 134_217_728],
      ['128 MiB', 'bytes', 134_217_728],
      ['125MB', 'bytes', 125_000_000],
      ['1.5KiB', 'bytes', 1536],
      ['1232', 'bytes', 1232],
      ['30s', 'ms', 30_000],
      ['1.1s', 'ms', 1100],
      ['5m', 'ms', 300_000],
      ['5min', 's', 300],
      ['2000ms', 's', 2],
      ['365d', 's', 31_536_000],
    ] as const)
      assert.equal(parseQuantity(text, unit), value, text)
  })

  test('a value that is ambiguous, of another kind or not whole is rejected', () => {
    for (const [text, unit] of [
      ['128M', 'bytes'],
      ['128mb', 'bytes'],
      ['1.2KiB', 'bytes'],
      ['30s', 'bytes'],
      ['1MiB', 'ms'],
      ['1M', 'ms'],
      ['1500ms', 's'],
      ['1h30m', 's'],
      ['-1s', 's'],
      ['1.5', 's'],
      ['s', 's'],
      ['', 's'],
      ['1constructor', 's'],
      ['4kB', 'count'],
    ] as const)
      assert.equal(parseQuantity(text, unit), undefined, text)
  })

  test('a value is written in the largest unit that divides it', () => {
    for (const [value, unit, text] of [
      [134_217_728, 'bytes', '128MiB'],
      [125_000_000, 'bytes', '125MB'],
      [8000, 'bytes', '8kB'],
      [1232, 'bytes', '1232B'],
      [300_000, 'ms', '5m'],
      [1500, 'ms', '1500ms'],
      [86_400, 's', '1d'],
      [0, 's', '0'],
      [60_000, 'count', '60000'],
    ] as const)
      assert.equal(quantityText(value, unit), text)
  })
})
