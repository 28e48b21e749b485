import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerId } from '../../overlay/peer-id.ts'
import { createAnswerCheck } from './check-dns-answers.ts'

test('unknown addresses prove a wrong answer if there are some after 20 s, and none is registered meanwhile', () => {
  const { isWrong } = createAnswerCheck()
  const [liar, honest] = ['a', 'b'] as [PeerId, PeerId]
  const registered = new Set(['192.0.2.1'])
  const rows: [now: number, edge: PeerId, addresses: string[], isProved: boolean][] = [
    [0, liar, ['192.0.2.1', '198.51.100.1'], false],
    [0, honest, ['192.0.2.2'], false],
    [19_999, liar, ['198.51.100.1'], false],
    [20_000, liar, ['198.51.100.1'], true],
    [20_000, liar, ['198.51.100.2'], true],
    [20_000, liar, ['192.0.2.1'], false],
    [20_000, liar, [], false],
  ]
  for (const [now, edge, addresses, isProved] of rows)
    assert.equal(isWrong(edge, addresses, registered, now), isProved, `${edge} at ${now}`)
  registered.add('192.0.2.2')
  assert.equal(isWrong(honest, ['192.0.2.2'], registered, 60_000), false, 'it was registered meanwhile')
})
