import assert from 'node:assert/strict'
import { test } from 'node:test'
import { faultCodes } from '../../base/fault.ts'
import { splitAdvice } from './terminal-advice.ts'

test('sentences with a command or an option become advice, and the others keep their lines', () => {
  assert.deepEqual(
    splitAdvice('shop exists\nAdd --replace for that. Or choose another name. See `inxt sites`.'),
    {
      text: 'shop exists\nOr choose another name.',
      advice: 'Add --replace for that.\nSee `inxt sites`.',
    },
  )
  assert.deepEqual(splitAdvice('It failed.\nTo restore it:\ninxt db restore a\ninxt db restore b'), {
    text: 'It failed.',
    advice: 'To restore it:\ninxt db restore a\ninxt db restore b',
  })
})

test('the first sentence loses only its clause with a command or an option', () => {
  for (const [message, text, advice] of [
    [
      'the zone is unsigned: run `inxt domain dns sign a`',
      'the zone is unsigned.',
      'Run `inxt domain dns sign a`',
    ],
    [
      'www is a tunnel: give it an address, or use `inxt proxy`',
      'www is a tunnel: give it an address.',
      'Use `inxt proxy`',
    ],
    [
      'nothing was compared: --from names a server\nTry it.',
      'nothing was compared.\nTry it.',
      '--from names a server',
    ],
    ['a.example: --ca needs a file', 'a.example: --ca needs a file', ''],
    ['it is not so: it is otherwise', 'it is not so: it is otherwise', ''],
  ] as const)
    assert.deepEqual(splitAdvice(message), { text, advice })
})

test('what happened stays, and so do names that resemble commands and options', () => {
  for (const text of ['there is no key --note', 'It failed.\n5 edges of .inxt serve xn--bcher-kva.example.'])
    assert.deepEqual(splitAdvice(text), { text, advice: '' })
})

test('a page speaks neither of repeating a command nor of system errors', () => {
  for (const [message, text] of [
    ['no funds\nSend INXT and run the same command again.', 'no funds\nSend INXT and try again.'],
    ['Repeat the command from Monday on.', 'Try again from Monday on.'],
    ['192.0.2.1: connect ECONNREFUSED 192.0.2.1:443', '192.0.2.1: no connection to 192.0.2.1:443'],
    ['a session (--session) needs a form (--form)', 'a session needs a form'],
  ] as const)
    assert.equal(splitAdvice(message).text, text)
})

test('no standard hint shows a command or an option', () => {
  for (const [code, [, hint]] of Object.entries(faultCodes))
    assert.doesNotMatch(splitAdvice(`It failed.\n${hint}`).text, /inxt [a-z]|--[a-z]|command again/, code)
})
