import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect, createServer } from 'node:tls'
import { realClock } from '../../../base/io/clock.ts'
import { listen } from '../testing-proxy.ts'
import { openLocalAuthority } from './local-authority.ts'

test('clients accept the root of an authority for many hosts', async t => {
  for (const count of [5, 20]) {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-authority-'))
    t.after(() => rm(folder, { recursive: true }))
    const suffixes = Array.from({ length: count }, (_, i) => `site-${i}.shop.example.org`)
    const servername = suffixes.at(-1)!
    const options = { folder, suffixes, clock: realClock, serves: () => true }
    const { root, find } = await openLocalAuthority({ ...options, ownNames: [servername] })
    const { chain, key } = (await find(servername))!
    const port = await listen(t, createServer({ cert: chain, key }))
    const socket = connect({ host: '127.0.0.1', port, servername, ca: root })
    await once(socket, 'secureConnect')
    socket.destroy()
  }
})
