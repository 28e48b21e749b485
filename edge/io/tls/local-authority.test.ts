import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect, createServer } from 'node:tls'
import { realClock } from '../../../base/io/clock.ts'
import { damageFile, damageKinds } from '../../../base/io/testing-damage.ts'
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

test('a damaged file of the root is named, and not replaced', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-authority-'))
  t.after(() => rm(folder, { recursive: true }))
  const open = () =>
    openLocalAuthority({
      folder,
      suffixes: ['inxt'],
      ownNames: ['inxt'],
      clock: realClock,
      serves: () => true,
    })
  const { root } = await open()
  for (const name of ['local-authority.pem', 'local-authority.key'])
    for (const kind of damageKinds) {
      const file = join(folder, name)
      const intact = await readFile(file)
      await damageFile(file, kind, 0.45)
      await assert.rejects(open(), { code: 'state/broken', message: `${file} is damaged or unreadable` })
      await writeFile(file, intact)
    }
  assert.equal((await open()).root, root)
})
