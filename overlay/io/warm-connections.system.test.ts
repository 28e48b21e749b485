import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { nativeTcp } from '../../base/io/native-tcp.ts'
import { TestEdges } from './testing-channel.ts'

const hasBbr = /\bbbr\b/.test(readFileSync('/proc/sys/net/ipv4/tcp_allowed_congestion_control', 'utf8'))

test('both ends of a connection between edges ask for BBR, and work without it', async t => {
  const useBbr = t.mock.method(nativeTcp() ?? assert.fail('the add-on is not built'), 'useBbr')
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  b.channel.listen('wait', { accept: () => () => {} })
  await a.channel.connect(b.peer, 'wait')
  const results = useBbr.mock.calls.map(({ result }) => result)
  assert.ok(results.length >= 2)
  if (!hasBbr) return
  assert.ok(results.every(Boolean))
  const { port } = b.host.address
  const sockets = execFileSync('ss', ['-Htin', `sport = :${port} or dport = :${port}`], { encoding: 'utf8' })
  assert.ok(sockets.match(/^\s+bbr /gm)!.length >= 2, sockets)
})
