// Debian's Caddy is too old for the front, so a script stands in for it here. `npm run applications` runs Caddy.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { bytesResponse, type Handler } from '../../edge/semantics/message.ts'
import { faultOfCaddy } from './caddy-version.ts'
import { HttpListeners } from './http-listeners.ts'

test('the front gets its way to the edge and to the certificates, and is started again', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-front-'))
  t.after(() => rm(folder, { recursive: true }))
  const program = join(folder, 'the front')
  const ready = `echo '{"msg":"serving initial configuration"}' >&2`
  const run = `cat >"$0.json"; echo $$ >"$0.pid"; ${ready}; exec sleep 600`
  const install = (version: string) =>
    writeFile(program, `#!/bin/sh\n[ "$1" = version ] && exec echo '${version}'\n${run}\n`, { mode: 0o755 })
  const pid = async (): Promise<number> => Number(await readFile(`${program}.pid`, 'utf8'))
  await using stack = new AsyncDisposableStack()
  const settings = { ...settingsFrom([]), 'http.http3Front': program }
  const ingress: Handler = ({ client, secure }) =>
    bytesResponse(200, [['X-Client', `${client} ${secure}`]], utf8(''))
  const errors: string[] = []
  const log = Object.create(silentLog, {
    error: { value: ({ what }: { what: string }) => errors.push(what) },
  })
  const listeners = new HttpListeners({ settings, log, stack }, at =>
    serveHttp({ ...at, ingress, log: silentLog, meter: createMeter() }),
  )
  await assert.rejects(listeners.openHttp3(), /HTTPS is off/)
  const find = (name?: string) => (name === 'shop.example' ? { chain: 'CHAIN\n', key: 'KEY' } : undefined)
  const { port } = await listeners.open({ address: '127.0.0.1', port: 0 }, { certificates: { find } })
  const states: boolean[] = []
  for (const version of ['v2.11.10', 'v3.0.0']) {
    await install(version)
    assert.equal(await faultOfCaddy(program), undefined)
  }
  for (const version of ['2.6.2', '(devel)', 'v2.11.2 h1:abc=']) {
    await install(version)
    assert.match((await faultOfCaddy(program))!, /needs Caddy 2\.11\.3/)
  }
  await listeners.openHttp3(isRunning => states.push(isRunning))
  await eventually('the old version is refused', () => errors.length > 0)
  assert.match(errors[0]!, /has version 2\.11\.2/)
  assert.equal(states.length, 0)
  await install('v2.11.3 h1:abc=')
  await eventually('the front runs', () => states.length === 1)

  const { http, tls } = JSON.parse(await readFile(`${program}.json`, 'utf8')).apps
  const { listen, routes } = http.servers.front
  assert.deepEqual(listen, [`127.0.0.1:${port}`])
  const { url } = tls.automation.policies[0].get_certificate[0]
  assert.equal(await (await fetch(`${url}?server_name=Shop.example`)).text(), 'CHAIN\nKEY\n')
  assert.equal((await fetch(`${url}?server_name=other.example`)).status, 204)
  assert.equal((await fetch(`${url}0?server_name=shop.example`)).status, 404)
  listeners.applySettings()
  const headers = { 'x-forwarded-for': '192.0.2.7', 'x-forwarded-proto': 'https' }
  const visit = await fetch(`http://${routes[0].handle[0].upstreams[0].dial}/`, { method: 'HEAD', headers })
  assert.equal(visit.headers.get('x-client'), '192.0.2.7 true')

  process.kill(await pid())
  await eventually('the front runs again', () => states.length === 3)
  assert.deepEqual(states, [true, false, true])
  const last = await pid()
  await stack.disposeAsync()
  assert.throws(() => process.kill(last, 0), { code: 'ESRCH' })
})
