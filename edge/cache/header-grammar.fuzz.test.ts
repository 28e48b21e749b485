import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { controlOf } from './cdn-cache-control.ts'
import { parseHttpDate } from './http-date.ts'
import { variantOf, varyNames } from './match-vary.ts'
import { deltaSeconds, parseDirectives } from './parse-cache-control.ts'

/** Random text made of typical parts of such fields and some invalid ones. */
const pieces = (...words: string[]) =>
  fc
    .array(fc.oneof(fc.constantFrom(...words), fc.string({ maxLength: 3 })), { maxLength: 30 })
    .map(all => all.join(''))
const token = fc.stringMatching(/^[a-z][a-z0-9-]{0,10}$/)

test('directives: any text parses, and well-formed text parses as written', async () => {
  const words = pieces('max-age', '=', '3600', '"', '\\', ',', ' ', '\t', 'no-store', ';', 'no-cache="')
  await fc.assert(
    fc.property(words, text => parseDirectives([text]) instanceof Map),
    { seed: 1 },
  )
  const value = fc.option(fc.string({ unit: 'binary-ascii', maxLength: 8 }), { nil: undefined })
  await fc.assert(
    fc.property(fc.dictionary(token, value), wanted => {
      const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`
      const text = Object.entries(wanted).map(([name, one]) =>
        one === undefined ? name : `${name}=${quoted(one)}`,
      )
      assert.deepEqual(Object.fromEntries(parseDirectives([text.join(', ')])), { ...wanted })
    }),
    { seed: 1 },
  )
})

test('dictionaries: any text parses or is rejected, and a serialised dictionary parses to itself', async () => {
  const words = pieces(
    'a',
    'b',
    '=',
    '1',
    '.',
    '-',
    '"',
    '\\',
    ',',
    ' ',
    ';',
    '(',
    ')',
    ':',
    '?1',
    '@',
    '%"',
    '*',
  )
  await fc.assert(
    fc.property(words, text => void controlOf([['CDN-Cache-Control', text]])),
    { seed: 1 },
  )
  const bare = fc.oneof(
    fc.integer({ min: -999_999, max: 999_999 }),
    fc.boolean(),
    fc.stringMatching(/^[\x20-\x7e]{0,10}$/),
  )
  await fc.assert(
    fc.property(fc.dictionary(token, bare), wanted => {
      const written = (value: number | boolean | string): string =>
        typeof value === 'string'
          ? `"${value.replace(/["\\]/g, '\\$&')}"`
          : typeof value === 'boolean'
            ? `?${Number(value)}`
            : String(value)
      const text = Object.entries(wanted).map(([key, value]) => `${key}=${written(value)};p=1`)
      const { directives } = controlOf([['CDN-Cache-Control', text.join(', ')]])
      for (const [key, value] of Object.entries(wanted)) {
        assert.equal(directives.has(key), value !== false)
        assert.equal(
          deltaSeconds(directives.get(key)),
          typeof value === 'number' && value >= 0 ? value : undefined,
        )
      }
    }),
    { seed: 1 },
  )
})

test('dates: any text parses or is rejected, and a serialised date parses to itself', async () => {
  const words = pieces('Sun', ', ', '06', ' ', 'Nov', '1994', '08:49:37', 'GMT', '-', 'day')
  await fc.assert(
    fc.property(words, text => {
      const instant = parseHttpDate(text, 0)
      assert.ok(instant === undefined || Number.isSafeInteger(instant))
    }),
    { seed: 1 },
  )
  const date = fc.date({ min: new Date(0), max: new Date('9999-12-31T23:59:59Z'), noInvalidDate: true })
  await fc.assert(
    fc.property(date, instant => {
      assert.equal(parseHttpDate(instant.toUTCString(), 0), Math.floor(instant.getTime() / 1000) * 1000)
    }),
    { seed: 1 },
  )
})

test('a request matches itself, whatever its fields and the spacing of its lists', async () => {
  const names = fc.constantFrom('foo', 'accept-language', 'accept-encoding', 'accept')
  const words = pieces('en', 'de', ',', ' ', ';q=', '0.5', '"', '*', '1')
  await fc.assert(
    fc.property(names, words, (name, text) => {
      const variant = variantOf([name], [[name, text]])
      assert.equal(variantOf([name], [[name, ` ${text}`]]), variant)
      assert.ok(Array.isArray(varyNames([['Vary', text]])) || text.includes('*'))
    }),
    { seed: 1 },
  )
})
