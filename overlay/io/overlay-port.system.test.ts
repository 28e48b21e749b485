import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { TestEdges } from './testing-channel.ts'

test('both ends of a connection between edges send packets of at most 1280 bytes', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  b.channel.listen('wait', { accept: () => () => {} })
  await a.channel.connect(b.peer, 'wait', '', { isBulk: 'only' })
  const { port } = b.host.address
  const sockets = execFileSync('ss', ['-Htin', `sport = :${port} or dport = :${port}`], { encoding: 'utf8' })
  const sizes = [...sockets.matchAll(/ mss:(\d+)/g)].map(([, bytes]) => Number(bytes))
  assert.ok(sizes.length >= 4 && sizes.every(bytes => bytes <= 1240), sockets)
})
