import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { settingsFrom } from '../../config/merge-settings.ts'
import { findVisitorProblem } from './check-visitors.ts'

const address = '203.0.113.1'
const unlisted = 'DNS does not list this edge'

test('an edge is ready if its listeners answer, and DNS lists it or no edge at all', async () => {
  await using server = createServer((_, response) => response.end()).listen(0, '127.0.0.2')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const problem = (serving: string[], isRegistered = true, more = {}): Promise<string | undefined> => {
    const own = { 'edge.address': address, 'edge.listen': '127.0.0.2,127.0.0.3', 'http.port': port }
    const settings = settingsFrom([{ source: 'test', values: { ...own, ...more } }])
    const certificates = { held: 0, problems: [], letters: [] }
    return findVisitorProblem(settings, { serving, certificates }, isRegistered)
  }
  assert.equal(await problem([address]), undefined)
  assert.equal(await problem(['203.0.113.2']), unlisted)
  assert.equal(await problem([]), undefined)
  assert.equal(await problem([], false), unlisted)
  assert.equal(await problem([address], true, { 'http.tlsPort': port }), 'HTTPS fails')
  const silent = { 'edge.listen': '127.0.0.3' }
  assert.equal(await problem([address], true, silent), 'HTTP fails')
  assert.equal(await problem([address], true, { ...silent, 'http.proxyProtocol': 'on' }), undefined)
})
