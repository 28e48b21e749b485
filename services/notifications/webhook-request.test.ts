import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { WebhookFormat } from './api.ts'
import { webhookRequest } from './webhook-request.ts'

const fact = (what: string) => ({ kind: 'errors', what, hint: 'Look.', subjects: ['shop'] })
const url = 'https://receiver.test/'
const bodyOf = (format: WebhookFormat, ...texts: string[]): string =>
  webhookRequest({ url, format }, { id: 'a', began: texts.map(fact), ended: [] }, 'cdn.test', 0).body

test('Slack gets no mention, link or markup', () => {
  const { text, mrkdwn } = JSON.parse(bodyOf('slack', '<!channel> @here <https://a.test|b> &'))
  assert.equal(mrkdwn, false)
  assert.match(text, /^Problem: &lt;!channel&gt; @\u200bhere &lt;https:\/\/a.test\|b&gt; &amp;$/m)
})

test('Discord gets no mention, link or markup', () => {
  const body = JSON.parse(bodyOf('discord', '@everyone <@1> **a** [b](c) `d` \\'))
  assert.deepEqual(body.allowed_mentions, { parse: [] })
  assert.ok(body.content.includes('\\@everyone \\<\\@1\\> \\*\\*a\\*\\* \\[b\\](c) \\`d\\` \\\\\n'))
})

test('a workflow of Microsoft Teams gets an Adaptive Card beside the plain fields', () => {
  const message = { id: 'a', began: [fact('[a](b)')], ended: [] }
  const sentTo = (host: string) =>
    JSON.parse(webhookRequest({ url: `https://${host}/a`, format: 'json' }, message, 'cdn.test', 0).body)
  const line = (text: string, weight = 'Default') => ({
    type: 'RichTextBlock',
    inlines: [{ type: 'TextRun', text, weight }],
  })
  const body = [line('cdn.test needs attention.', 'Bolder'), line('Problem: [a](b)'), line('Look.')]
  const content = { type: 'AdaptiveCard', version: '1.2', body }
  for (const host of ['prod-1.westeurope.logic.azure.com:443', 'a.b.environment.api.powerplatform.com'])
    assert.deepEqual(sentTo(host), {
      ...sentTo('a.logic.azure.com.receiver.test'),
      type: 'message',
      attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
    })
  assert.equal(sentTo('a.logic.azure.com.receiver.test').attachments, undefined)
})

test('a text cannot forge a line', () => {
  assert.equal(bodyOf('ntfy', 'a\nOver: b\r'), 'cdn.test needs attention.\nProblem: a; Over: b\\r\n  Look.')
})

test('a long message fits, and says how much is left out', () => {
  const texts = Array.from({ length: 40 }, () => '*'.repeat(5000))
  const { content } = JSON.parse(bodyOf('discord', ...texts))
  assert.ok(content.length <= 2000)
  assert.match(content, /38 more are left out/)
  assert.equal(JSON.parse(bodyOf('json', ...texts)).began.length, 40)
})

test('plain JSON has the documented fields', () => {
  const message = { id: 'a', began: [], ended: [{ ...fact('full'), kind: 'disk', edge: '192.0.2.1' }] }
  assert.deepEqual(JSON.parse(webhookRequest({ url, format: 'json' }, message, 'cdn.test', 0).body), {
    id: 'a',
    network: 'cdn.test',
    at: '1970-01-01T00:00:00.000Z',
    text: 'cdn.test has recovered from a problem.\nOver: edge 192.0.2.1: full',
    began: [],
    ended: [{ kind: 'disk', edge: '192.0.2.1', what: 'full' }],
  })
})
