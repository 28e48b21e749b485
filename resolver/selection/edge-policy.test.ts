import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { unlessFault } from '../../base/fault.ts'
import { admittedEdges, parseEdgePolicy, plausibleCountries } from './edge-policy.ts'

const countries = new Map([
  ['a', 'DE'],
  ['b', 'AT'],
  ['c', 'US'],
])

test('only allowed edges are admitted, and of these the preferred ones as long as there are any', () => {
  const rows: [text: string, edges: string][] = [
    ['', 'abcd'],
    ['# nothing', 'abcd'],
    ['allow DE AT\r\nallow FR', 'ab'],
    ['allow DE AT # near\nprefer AT', 'b'],
    ['allow DE\nprefer AT', 'a'],
    ['prefer FR', 'abcd'],
    ['allow FR', ''],
    ['price-max gb=0.02', 'acd'],
    ['price-max gb=0.02 cpu-hour=1\nallow DE AT', 'a'],
    ['price-max cpu-hour=0.5', 'bcd'],
  ]
  const prices: Record<string, Record<string, bigint>> = {
    a: { gb: 2n * 10n ** 16n, 'cpu-hour': 10n ** 18n },
    b: { gb: 3n * 10n ** 16n },
  }
  for (const [text, edges] of rows) {
    const admitted = admittedEdges(
      parseEdgePolicy(text),
      [...'abcd'],
      edge => countries.get(edge),
      edge => prices[edge],
    )
    assert.equal(admitted.join(''), edges, text)
  }
})

test('errors are reported with their lines', () => {
  assert.throws(() => parseEdgePolicy('allow de\n\nforbid US\nprefer\nprice-max gb=-1'), {
    message: new RegExp(
      '^_edges:1: expected countries.*\n_edges:3: expected "allow", "prefer" or.*\n' +
        '_edges:4: expected countries.*\n_edges:5: expected prices',
    ),
  })
})

test('an edge that is far from most others of its country does not count there', () => {
  const places = { a: 0, b: 10, c: 20, d: 30, liar: 150, alone: 500 }
  const stated = new Map(Object.keys(places).map(name => [name, name === 'alone' ? 'FR' : 'DE']))
  const placeOf = (name: string): number => places[name as keyof typeof places]
  const found = plausibleCountries(stated, (one, other) => Math.abs(placeOf(one) - placeOf(other)))
  assert.deepEqual([...found.keys()], ['a', 'b', 'c', 'd', 'alone'])
})

test('a policy has both of two countries, whatever stands between them, or names the line', async () => {
  const gap = fc.string({ unit: fc.constantFrom(...',;:"“ \t\u00a0\r\n'), minLength: 1, maxLength: 3 })
  const property = fc.property(gap, between => {
    const policy = unlessFault(() => parseEdgePolicy(`allow DE${between}AT`))
    if (policy) assert.deepEqual([...policy.allow], ['DE', 'AT'])
    else assert.throws(() => parseEdgePolicy(`allow DE${between}AT`), /_edges:\d/)
  })
  await fc.assert(property, { seed: 1, numRuns: 500 })
})
