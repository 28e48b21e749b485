import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkText, parseCheck } from './check-definition.ts'
import { CheckResults } from './check-results.ts'

test('the checks of earlier releases keep their spelling', () => {
  for (const text of ['tcp', 'udp', 'tcp:80', 'http:80', 'http:80/a?b=c,d', 'http:/health', 'http:/a"b'])
    assert.equal(checkText(parseCheck(text)), text)
})

test('options have one spelling, which reads as the same check', () => {
  const check = parseCheck('https:8443/up  timeout=5 text="100 % ök" host=App.Example status=200,401-403')
  const text = checkText(check)
  assert.equal(text, 'https:8443/up host=app.example status=200,401-403 text=100%20%25%20%C3%B6k timeout=5s')
  assert.deepEqual(parseCheck(text), check)
})

test('an invalid check is refused with its cause', () => {
  const causes = {
    '': /must begin with/,
    'https://example.com/health': /must begin with/,
    'http:/a\r\nx: y': /must begin with/,
    'tcp:0': /port from 1/,
    'tcp:80/health': /cannot have a path/,
    'udp:53 text=x': /cannot have text/,
    'http:/ constructor=1': /unknown option/,
    'http:/ status=299-200': /wrong status/,
    'http:/ text="open': /wrong text/,
    'http:/ host=a/b': /wrong host/,
    'http:/ timeout=0': /wrong timeout/,
    'http:/ failures=1 failures=2': /twice/,
  }
  for (const [text, cause] of Object.entries(causes)) assert.throws(() => parseCheck(text), cause, text)
})

/** One character for each check: what was added, and whether the target fails after it. */
function history(checks: string, results = new CheckResults()): string {
  return [...checks]
    .map(check => {
      results.add(check === '+')
      return results.isFailing ? 'x' : '.'
    })
    .join('')
}

test('two failures in a row count, and a target that flaps must pass more often', () => {
  assert.equal(history('+-+-+-+'), '.......')
  assert.equal(history('--++'), '.xx.')
  assert.equal(history('--++--++++'), '.xx..xxxx.')
  assert.equal(history(`--++${'+'.repeat(60)}--++`).slice(-4), '.xx.')
  assert.equal(history('---+---+', new CheckResults({ failures: 3, successes: 1 })), '..x...x.')
})
