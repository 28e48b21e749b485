import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { errorPage, escapeHtml } from './error-page.ts'
import { fieldLines } from './semantics/message.ts'

const hostile = `<img src=x onerror="alert('1')">&\u202e`
const shown = errorPage({ status: 404, title: hostile, what: hostile, meaning: hostile, hint: hostile })
const html = Buffer.from(shown.body as Uint8Array).toString()

test('all texts are escaped', () => {
  assert.equal(escapeHtml(hostile), '&lt;img src=x onerror=&quot;alert(&#39;1&#39;)&quot;&gt;&amp;\\u202e')
  assert.equal(html.split(escapeHtml(hostile)).length - 1, 5) // in the title, the heading and three rows
  assert.ok(!html.includes('<img'))
})

test('a line break in a message becomes a space', () => {
  const { body } = errorPage({ status: 500, title: '', what: 'Error\nat a.js', meaning: '', hint: '' })
  assert.match(Buffer.from(body as Uint8Array).toString(), /<dd>Error at a\.js</)
})

test('the policy allows only the style of the page', () => {
  const style = /<style>([\s\S]*?)<\/style>/.exec(html)![1]!
  const hash = createHash('sha256').update(style).digest('base64')
  const policy = fieldLines(shown.fields, 'content-security-policy')[0]!
  assert.ok(policy.includes(`style-src 'sha256-${hash}'`) && policy.includes("default-src 'none'"))
  assert.ok(!/\b(?:src|href|style)=/.test(html.replaceAll(escapeHtml(hostile), '')), 'nothing is loaded')
})
