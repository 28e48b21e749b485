import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatOf, receiverUrl } from './notifications.ts'

test('the format of a webhook is inferred from its host', () => {
  const formats = {
    'https://hooks.slack.com/services/a/b/c': 'slack',
    'https://discord.com/api/webhooks/1/a': 'discord',
    'https://discord.com/api/webhooks/1/a/slack': 'slack',
    'https://ntfy.sh/a': 'ntfy',
    'https://ntfy.example.org/a': 'ntfy',
    'https://notdiscord.com/hooks.slack.com': 'json',
  }
  for (const [url, format] of Object.entries(formats)) assert.equal(formatOf(url), format, url)
})

test('an invalid URL is refused without being quoted', () => {
  for (const typed of ['ntfy.sh/secret', 'ftp://a.test/secret', 'https://a.test/secret b', 'https://[secret'])
    assert.throws(
      () => receiverUrl(typed),
      ({ message }: Error) => /must begin/.test(message) && !/secret/.test(message),
    )
})
