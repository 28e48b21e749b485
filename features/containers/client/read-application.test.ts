import assert from 'node:assert/strict'
import { test } from 'node:test'
import { urlOf } from './read-application.ts'

test('the address of an application has HTTPS if the edges serve it at the usual port', () => {
  const urlWith = (httpPort: number, httpsPort: number): string => {
    const edge = { number: 1, address: '192.0.2.1', dnsPort: 53, overlayPort: 4001, pid: 0 }
    return urlOf({ suffix: 'example.org', edges: [{ ...edge, httpPort, httpsPort }] }, 'shop')
  }
  assert.equal(urlWith(80, 443), 'https://shop.example.org/')
  assert.equal(urlWith(80, 0), 'http://shop.example.org/')
  assert.equal(urlWith(8080, 8443), 'http://shop.example.org:8080/')
})
