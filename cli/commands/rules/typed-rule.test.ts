import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ruleSummary, ruleText } from '../../../client/rules/describe-rule.ts'
import { typedRule } from '../../../client/rules/typed-rule.ts'
import { checkRule } from '../../../edge/rules/check-rule.ts'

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
    ['block', undefined, { exceptHeader: ['X-Key: '] }],
    ['password', undefined, { secret: 'USERS', exceptQuery: ['key='] }],
    ['block', undefined, { query: ['do=login&id=start'] }],
    ['limit', undefined, {}],
    ['limit', '10/min', { countStatus: ['404'] }],
    ['limit', '10/min', { ban: 31 * 86_400_000 }],
    ['block', undefined, { path: ['/a'], ban: 1000 }],
    ['password', undefined, { secret: 'USERS', session: 1000 }],
  ]
  for (const words of rows)
    await assert.rejects(summaryOf(...words), { code: 'input/invalid' }, JSON.stringify(words))
})

test('a summary names exceptions, queries, bans and forms', async () => {
  const rows: [Parameters<typeof typedRule>, string][] = [
    [
      ['block', undefined, { exceptHeader: ['A: b'], exceptMethod: ['get'] }],
      'except method GET or header A',
    ],
    [['block', undefined, { exceptQuery: ['?a%5B%5D=b'] }], 'except query a[]'],
    [
      ['limit', '9/s', { ban: 5_400_000, countStatus: ['4XX'] }],
      'status 4xx in 1 s, then ban for 1 hour 30 minutes',
    ],
    [['password', undefined, { secret: 'A', form: true }], 'form (secret A, session 7 days)'],
  ]
  for (const [args, words] of rows) {
    const rule = checkRule(await typedRule(...args))
    assert.ok(ruleSummary(rule).includes(words), ruleSummary(rule))
  }
})

test('a comma before a slash separates paths', async () => {
  const { when } = await typedRule('password', undefined, { path: ['/a,/b/*, /c,d'] })
  assert.deepEqual(when?.paths, ['/a', '/b/*', '/c,d'])
})

test('the text for the owner has the values that the summary leaves out', async () => {
  const options = { query: ['do=login'], header: ['Referer: http*'], exceptHeader: ['Referer: https://a/*'] }
  assert.equal(
    ruleText(checkRule(await typedRule('block', undefined, options))),
    'block: query do=login and header Referer: http*, except header Referer: https://a/*',
  )
})

test('a duration that is out of range is refused with the name of its option', async () => {
  const dayMs = 86_400_000
  for (const ban of [0, 40 * dayMs])
    await assert.rejects(summaryOf('limit', '1/s', { ban }), /--ban must be from 1 second to 30 days/)
  await assert.rejects(summaryOf('password', undefined, { session: 366 * dayMs }), /--session .* 365 days/)
  assert.match(await summaryOf('limit', '1/s', { ban: 30 * dayMs }), /ban for 30 days/)
})
