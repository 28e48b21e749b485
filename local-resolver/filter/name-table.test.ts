import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { childOf, isWithin, type Name, parseName, rootName } from '../../resolver/wire/name.ts'
import { type NameRule, NameTable } from './name-table.ts'

const nameFrom = (characters: string) =>
  fc
    .array(fc.string({ unit: fc.constantFrom(...characters), minLength: 1, maxLength: 2 }), { maxLength: 4 })
    .map(labels => labels.reduce<Name>((name, label) => childOf(label, name), rootName))
const isExact = ({ kind }: NameRule): boolean => ['blocked', 'allowed', 'blockedAlways'].includes(kind)

test('a table finds what a search of all rules finds, the most specific rule first', async () => {
  const rule = fc.record({
    kind: fc.constantFrom(
      'blocked',
      'allowed',
      'blockedBelow',
      'allowedBelow',
      'blockedAlways',
      'blockedAlwaysBelow',
    ),
    name: nameFrom('aaa_').filter(name => name !== rootName),
    line: fc.nat(2 ** 28),
  })
  const questions = fc.array(nameFrom('aaaaaa__.\x01\xff'), { minLength: 30 })
  const property = fc.property(
    fc.array(rule, { size: 'large' }),
    questions,
    fc.nat(),
    (rules, names, seed) => {
      const table = new NameTable(seed)
      for (const { name, kind, line } of rules) assert.ok(table.add(name, kind, line))
      const loaded = NameTable.from(table.packed())
      const last = [...new Map(rules.map(one => [`${one.kind} ${one.name}`, { ...one }])).values()]
      for (const name of names) {
        const found = loaded.match(name)
        const expected = last.filter(one => (isExact(one) ? one.name === name : isWithin(name, one.name)))
        assert.deepEqual(new Set(found), new Set(expected))
        const ranks = found.map(one => one.name.length + Number(isExact(one)))
        assert.deepEqual(
          ranks,
          ranks.toSorted((a, b) => b - a),
        )
      }
    },
  )
  await fc.assert(property, { seed: 1, numRuns: 60 })
})

test('the longest name fits, and a repeated rule takes no more space', () => {
  const name = parseName(`${'_'.repeat(63)}.`.repeat(3) + '9'.repeat(61))
  const table = new NameTable(1)
  for (let line = 1; line <= 10_000; line++) table.add(name, 'blocked', line)
  assert.deepEqual(table.match(name), [{ kind: 'blocked', name, line: 10_000 }])
  assert.ok(table.packed().entries.byteLength < name.length)
})
