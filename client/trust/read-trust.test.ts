import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signerOfText, signText } from '../../registry-contract/signed/signed-text.ts'
import { trustText } from '../../services/trust/api.ts'
import { trustIn } from './read-trust.ts'

const [ownerKey, otherKey] = [`0x${'1'.repeat(64)}`, `0x${'2'.repeat(64)}`]
const accountOf = (key: string): string => signerOfText('', signText(key, ''))!
const owner = accountOf(ownerKey)
const rights = {
  record: { owner },
  refusal: (account: string, _: string, scopes: readonly string[] = []) =>
    account === owner || scopes.includes('secrets') ? undefined : 'no right',
}

function signed(edges: string, at: number, key = ownerKey, of = owner) {
  const terms = { owner: of, edges: [...edges], at }
  return {
    list: { ...terms, by: accountOf(key), signature: signText(key, trustText('test', 'shop', terms)) },
  }
}

const [first, second, ofFormer] = [signed('ab', 1), signed('a', 2), signed('x', 3, otherKey)]
const rows: [what: string, answers: Parameters<typeof trustIn>[0], keys: string | undefined][] = [
  ['the latest list counts', [first, second, {}], 'a'],
  ['an edge cannot change a list', [{ list: { ...second.list, edges: ['x'] } }, first], 'ab'],
  ['a former member cannot replace a list', [ofFormer, first], 'ab'],
  ["a former member's list counts if all edges have it", [ofFormer, ofFormer], 'x'],
  ["a former owner's list does not count", [signed('x', 1, otherKey, accountOf(otherKey))], undefined],
  ['a list beats inherited edges', [{ inherited: ['x'] }, { inherited: ['x'] }, first], 'ab'],
  ['an edge cannot add itself to the inherited ones', [{ inherited: ['a', 'x'] }, { inherited: ['a'] }], 'a'],
  ['an edge cannot make a new site inherit', [{ inherited: ['x'] }, {}], undefined],
]
for (const [what, answers, keys] of rows)
  test(what, () => assert.equal(trustIn(answers, 'shop', 'test', rights)?.keys.join(''), keys))

test('an edge that denies a list cannot make a script sign a new one', () => {
  assert.equal(
    trustIn([{}, ofFormer], 'shop', 'test', rights, ['secrets'])?.keys.join(''),
    'x',
    'a deploy key',
  )
  assert.throws(() => trustIn([{}, ofFormer], 'shop', 'test', rights), /the edges disagree/)
})

test('a removed edge cannot bring back an earlier list after the signer of the next one has left', () => {
  assert.throws(() => trustIn([first, ofFormer, ofFormer], 'shop', 'test', rights), /the edges disagree/)
})

test('the list that ends a disagreement replaces all others, also one from the future', () => {
  const nextYear = Date.now() + 365 * 86_400_000
  const answers = [signed('xy', nextYear, otherKey), signed('z', 8e15, otherKey), ofFormer]
  assert.throws(() => trustIn(answers, 'shop', 'test', rights), {
    replaced: { keys: [...'xyz'], at: nextYear },
  })
})
