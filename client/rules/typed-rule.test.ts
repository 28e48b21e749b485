import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkRule } from '../../edge/rules/check-rule.ts'
import { ruleMistake } from '../../edge/rules/rule-mistake.ts'
import { type RuleOptions, typedRule } from './typed-rule.ts'

const ruleOf = async (options: RuleOptions) => checkRule(await typedRule('block', undefined, options))

test('spaces around a path are no part of it', async () => {
  const rule = await ruleOf({ path: ['/staff/* ', '\u00a0/a/* , /b/*\t'] })
  assert.deepEqual(rule.when?.paths, ['/staff/*', '/a/*', '/b/*'])
  assert.equal(ruleMistake(rule), undefined)
})

test('a rule that would match nothing is valid for edges, and has a mistake', async () => {
  const rows: [RuleOptions, RegExp][] = [
    [{ path: ['/a /b/*'] }, /space/],
    [{ path: ['/a/*'], exceptPath: ['/a/open,'] }, /punctuation/],
    [{ path: ['/a/b', '/a/c/*'], exceptPath: ['/a/*'] }, /all paths/],
    [{ country: ['de'], exceptCountry: ['DE,AT'] }, /all countries/],
    [{ path: ['/A/b.php', '/a/:id/*.php'], exceptPath: ['/*.php'] }, /all paths/],
    [{ path: ['/admin/*', '/admin/'], exceptPath: ['/adm*'] }, /all paths/],
    [
      { address: ['10.0.0.0/24', '2001:db8::1'], exceptAddress: ['10.0.0.0/8', '2001:db8::/32'] },
      /all addresses/,
    ],
    [{ host: ['a.example.com', '*.b.example.com'], exceptHost: ['*.example.com'] }, /all hosts/],
    [{ method: ['HEAD'], exceptMethod: ['GET'] }, /all methods/],
    [{ userAgent: ['Googlebot'], exceptUserAgent: ['BOT'] }, /all agents/],
    [{ query: ['do=login'], exceptQuery: ['do'] }, /all queries/],
    [{ header: ['Referer: https://a*'], exceptHeader: ['referer: http*'] }, /all headers/],
    [{ userAgent: ['*bot*'] }, /plain part/],
    [{ userAgent: ['Go '] }, /plain part/],
    [{ query: ['/wp-login.php?action=login'] }, /path in its name/],
  ]
  for (const [options, cause] of rows) assert.match(ruleMistake(await ruleOf(options))?.what ?? '', cause)
})

test('exceptions that leave a request to the rule are no mistake', async () => {
  const rows: RuleOptions[] = [
    { path: ['/a/*'], exceptPath: ['/a', '/a/:id', '/a/:id/:page'] },
    { path: ['/a/*'], exceptPath: ['/a/:id/*'] },
    { path: ['/a/:id'], exceptPath: ['/a/x'] },
    { path: ['/*.php'], exceptPath: ['/index.php'] },
    { path: ['/é/a%20b'], exceptPath: ['/b'] },
    { exceptPath: ['/'] },
    { address: ['10.0.0.0/8'], exceptAddress: ['10.0.0.0/24'] },
    { address: ['10.0.0.1', '::1'], exceptAddress: ['10.0.0.0/8'] },
    { exceptAddress: ['0.0.0.0/0'] },
    { host: ['example.com'], exceptHost: ['*.example.com'] },
    { method: ['GET'], exceptMethod: ['HEAD'] },
    { userAgent: ['bot'], exceptUserAgent: ['Googlebot'] },
    { query: ['token'], exceptQuery: ['token=a'] },
    { header: ['Referer: http*'], exceptHeader: ['Referer: https://example.com/*'] },
  ]
  for (const options of rows)
    assert.equal(ruleMistake(await ruleOf(options)), undefined, JSON.stringify(options))
})
