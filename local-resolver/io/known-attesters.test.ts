import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog as log } from '../../base/io/log.ts'
import { openAttesters } from './known-attesters.ts'

const edges = [1, 2, 3].map(n => ({
  peerKey: `0x${`0${n}`.repeat(32)}`,
  address: `127.0.1.${n}`,
  dnsPort: 53,
  httpPort: 80,
  httpsPort: 0,
  isLapsed: n > 1,
}))

test('a lapsed entry attests if its edge has answered lately, also after a restart in a partition', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-attesters-'))
  for (const answering of ['127.0.1.2', 'none']) {
    await using stack = new AsyncDisposableStack()
    let isDrawn = false
    const draw = async () => {
      isDrawn = true
      return { seed: 'seed', entrants: new Set<string>() }
    }
    const attesters = await openAttesters(
      join(folder.path, 'witnesses.json'),
      'place',
      { edges: async () => edges, draw },
      async ({ address }) =>
        address === answering ? { height: 1, names: '', claims: '', edges: '' } : undefined,
      { log, stack },
    )
    await eventually('the draw', () => isDrawn && attesters.drawn().length > 0)
    assert.deepEqual(
      attesters
        .drawn()
        .map(({ address }) => address)
        .sort(),
      ['127.0.1.1', '127.0.1.2'],
    )
  }
})
