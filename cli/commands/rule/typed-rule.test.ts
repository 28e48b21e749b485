import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ruleSummary } from '../../../client/rules/describe-rule.ts'
import { checkRule } from '../../../edge/rules/check-rule.ts'
import { typedRule } from './typed-rule.ts'

const summaryOf = async (...words: Parameters<typeof typedRule>) =>
  ruleSummary(checkRule(await typedRule(...words)))

test('options are normalised, and the summary has no value of a header field', async () => {
  const options = {
    host: ['*.Bücher.example.'],
    method: ['post'],
    header: ['X-Key: a:b'],
    exceptCountry: ['de, at'],
  }
  assert.equal(
    await summaryOf('limit', '10/min', options),
    'limit to 10 requests in 60 s: ' +
      'host *.xn--bcher-kva.example and method POST and header X-Key, except country DE, AT',
  )
})

test('a word that would be ignored, or would widen the rule, is refused', async () => {
  const rows: Parameters<typeof typedRule>[] = [
    ['deny', undefined, {}],
    ['block', '192.0.2.1', {}],
    ['block', undefined, { address: [''] }],
    ['block', undefined, { userAgent: [''] }],
    ['block', undefined, { host: ['example.com/admin'] }],
    ['block', undefined, { status: 404 }],
    ['allow', undefined, { header: ['X-Key: '] }],
    ['limit', undefined, {}],
  ]
  for (const words of rows)
    await assert.rejects(summaryOf(...words), { code: 'input/invalid' }, JSON.stringify(words))
})

test('a comma before a slash separates paths', async () => {
  const { when } = await typedRule('password', undefined, { path: ['/a,/b/*, /c,d'] })
  assert.deepEqual(when?.paths, ['/a', '/b/*', '/c,d'])
})
