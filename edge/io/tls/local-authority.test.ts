import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect, createServer } from 'node:tls'
import { ClockHistory } from '../../../base/clock-history.ts'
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

test('an earlier root is kept, and tells which suffixes it lacks', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-authority-'))
  t.after(() => rm(folder, { recursive: true }))
  const open = (...suffixes: string[]) =>
    openLocalAuthority({ folder, suffixes, ownNames: ['localhost'], clock: realClock, serves: () => true })
  const earlier = await open('inxt', 'contest')
  const later = await open('inxt', 'test')
  assert.equal(later.root, earlier.root)
  assert.deepEqual(['inxt', 'test'].filter(later.permits), ['inxt'])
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

test('a start with a wrong clock keeps the root, and certificates are valid once the clock is right', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-authority-'))
  t.after(() => rm(folder, { recursive: true }))
  const options = { folder, suffixes: ['inxt'], ownNames: ['inxt'] as const, serves: () => true }
  const { root } = await openLocalAuthority({ ...options, clock: realClock })
  for (let years of [-1, 1, 20]) {
    const clockHistory = new ClockHistory(realClock.now, () => Date.now() + years * 365 * 86_400_000)
    clockHistory.restore(new ClockHistory(Date.now, Date.now).saved())
    const authority = await openLocalAuthority({ ...options, clock: realClock, clockHistory })
    assert.equal(authority.root, root)
    await authority.find('inxt')
    years = 0
    const { validFromDate, validToDate } = new X509Certificate((await authority.find('inxt'))!.chain)
    assert.ok(validFromDate < new Date() && new Date() < validToDate)
  }
})
