import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lineOf } from '../controls/command-line.ts'
import { ruleCommand, ruleInput } from './rule-form.ts'

test('empty fields are left out, and each line or path is an entry', () => {
  const values = {
    action: 'redirect',
    value: ' /new ',
    host: ' \n',
    path: '/a/*, /b/*\n\n/my files/*',
    'user-agent': 'One (KHTML, like Gecko)\nTwo',
    'keep-path': 'on',
    status: '301',
    expires: '7d',
  }
  assert.deepEqual(ruleInput('shop', values).options, {
    path: ['/a/*', '/b/*', '/my files/*'],
    userAgent: ['One (KHTML, like Gecko)', 'Two'],
    keepPath: true,
    status: 301,
    expires: 7 * 86_400_000,
  })
  assert.match(
    lineOf(ruleCommand('shop', values)),
    /redirect \/new .* --keep-path --status=301 --expires=7d$/,
  )
})

test('a ban and a session are durations, and a session chooses the form', () => {
  const ban = { action: 'limit', value: '9/min', ban: '10m', 'count-status': '404' }
  assert.deepEqual(ruleInput('shop', ban).options, { ban: 600_000, countStatus: ['404'] })
  const form = { action: 'password', session: '1d' }
  assert.deepEqual(ruleInput('shop', form).options, { form: true, session: 86_400_000 })
  assert.equal(lineOf(ruleCommand('shop', form)), 'inxt rule add shop password --session=1d --form')
})

test('a password is sent as typed, and is not in the command', () => {
  const values = { action: 'password', password: ' hush ', copies: 'on' }
  assert.equal(ruleInput('shop', values).password, ' hush ')
  assert.equal(lineOf(ruleCommand('shop', values)), 'inxt rule add shop password --copies=1')
})
