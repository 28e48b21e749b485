import assert from 'node:assert/strict'
import { test } from 'node:test'
import { absent, Fact, type Result } from './model.ts'

type Command = readonly [value: string, result: Result]

async function factAfter(commands: readonly Command[]): Promise<Fact> {
  const fact = new Fact('the page', async () => absent)
  for (const [value, result] of commands) await fact.change(value, async () => ({ result }))
  return fact
}

const served = (...values: string[]): Map<string, string> =>
  new Map(values.map((value, i) => [`e${i}`, value]))
const [first, refused, unknown, later] = [
  ['a', 'confirmed'],
  ['b', 'refused'],
  ['b', 'unknown'],
  ['c', 'confirmed'],
] as const

for (const [what, commands, values, isRight] of [
  ['a confirmed value is served', [first], ['a', 'a'], true],
  ['a confirmed value is lost at one edge', [first], ['a', absent], false],
  ['a refused value is served', [first, refused], ['b', 'b'], false],
  ['a replaced value comes back', [first, later], ['a', 'a'], false],
  ['a command without an answer took effect', [first, unknown], ['b', 'b'], true],
  ['a command without an answer took no effect', [first, unknown], ['a', 'a'], true],
  ['edges differ after a command without an answer', [first, unknown], ['a', 'b'], false],
  ['a command without an answer overtakes a later one', [first, unknown, later], ['b', 'b'], false],
] as const)
  test(`${what}: ${isRight ? 'no violation' : 'a violation'}`, async () => {
    assert.equal((await factAfter(commands)).judge(served(...values)) === undefined, isRight)
  })

test('a command without an answer may take effect late, but cannot be undone', async () => {
  const fact = await factAfter([first, unknown])
  assert.equal(fact.judge(served('a')), undefined)
  assert.equal(fact.judge(served('b')), undefined)
  assert.equal(fact.judge(served('a')), 'the page must be b at every edge, but e0 serves a')
})
