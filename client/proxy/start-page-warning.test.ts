import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startPageWarning } from './start-page-warning.ts'

const warningFor = (status: number, about: string) => startPageWarning({ status, about }, 'shop.example.org')

test('names the host that the origin may have rejected', () => {
  assert.equal(
    warningFor(400, 'Bad Request'),
    'The start page answers 400: Bad Request. If the origin has a list of allowed hosts, add shop.example.org to it.',
  )
})

test('does not warn of a redirect, a log-in, or an API without a start page', () => {
  for (const status of [200, 302, 401, 403, 404, 405]) assert.equal(warningFor(status, 'Shop'), undefined)
})

test('writes whole sentences, with or without a cause and a remedy', () => {
  assert.equal(warningFor(500, ''), 'The start page answers 500.')
  assert.match(
    warningFor(502, 'TLS failed: self-signed certificate.')!,
    /^The start page answers 502: TLS failed: self-signed certificate\. The origin must send its whole chain\./,
  )
})
