import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mayHaveParameter, Query, surelyHasParameter } from './query-matcher.ts'

const login = { name: 'do', value: 'login' }

test('a parameter is found in every spelling, but admits a request only in the plain ones', () => {
  const verdicts = (text: string) =>
    [mayHaveParameter, surelyHasParameter].map(of => of(login)(new Query(text)))
  for (const text of [
    '?do=login',
    '?id=a&do=login&x',
    '?%64o=l%6Fgin',
    '?do=login&do=login',
    '?a=%&do=login',
  ])
    assert.deepEqual(verdicts(text), [true, true], text)
  const doubtful = [
    'do=show&do=login',
    'do=login&do=show',
    'do=login&DO=x',
    'DO=Login',
    'a=1;do=login',
    'do=login;a',
  ]
  for (const text of [
    ...doubtful,
    '+do=login+',
    'do%00x=login',
    'do[]=login',
    'do%5Blogin%5D=1',
    'do=login&do[]=x',
  ])
    assert.deepEqual(verdicts(`?${text}`), [true, false], text)
  for (const text of [
    '',
    '?',
    '?do',
    '?do=logins',
    '?undo=login',
    '?a=do%3Dlogin',
    '?a=%26do=login',
    '?%ff=%c3',
  ])
    assert.deepEqual(verdicts(text), [false, false], text)
})

test('a value may be left out, or have a star at its ends', () => {
  const matches = (value: string | undefined, text: string) =>
    mayHaveParameter({ name: 'user_id', value })(new Query(text))
  assert.ok(
    matches(undefined, '?user.id') && matches('a', '?user+id=a') && matches('*ü b*', '?user_id=a%C3%9C+bc'),
  )
  assert.ok(!matches('a', '?user_id=') && !matches('a*', '?user_id=ba') && !matches(undefined, '?user'))
})
