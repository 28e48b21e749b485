import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { isFault } from '../base/fault.ts'
import { settingDefinitions } from './all-settings.ts'
import { assignmentLayer, readSettings, refuseRepeated } from './io/read-settings.ts'
import { settingsFrom } from './merge-settings.ts'
import { presets } from './presets.ts'

describe('settings', () => {
  test('later layers win, nested and flat alike', () => {
    const settings = settingsFrom([
      { source: 'preset', values: presets.devnet },
      { source: 'file', values: { dns: { port: 53 }, 'http.port': 80 } },
      assignmentLayer(['dns.port=5353', 'log.level=debug']),
    ])
    assert.equal(settings['dns.port'], 5353)
    assert.equal(settings['http.port'], 80)
    assert.equal(settings['log.level'], 'debug')
    assert.equal(settings['membership.probeIntervalMs'], presets.devnet['membership.probeIntervalMs'])
  })

  test('sizes and durations have units in a file and on the command line', () => {
    const settings = settingsFrom([
      { source: 'file', values: { cache: { bytesMax: '512MiB' }, 'records.ttlMs': '2m', 'site.hstsS': 60 } },
      assignmentLayer(['http.drainMs=1.5s', 'dns.addressTtlS=1m']),
    ])
    assert.equal(settings['cache.bytesMax'], 536_870_912)
    assert.equal(settings['records.ttlMs'], 120_000)
    assert.equal(settings['site.hstsS'], 60)
    assert.equal(settings['http.drainMs'], 1500)
    assert.equal(settings['dns.addressTtlS'], 60)
    assert.throws(() => settingsFrom([assignmentLayer(['cache.bytesMax=1KiB'])]), {
      message: '--set: cache.bytesMax: must be a size from 1MiB to 256GiB, not "1KiB"',
    })
  })

  test('a text setting accepts a value that consists of digits', () => {
    const secret = '0123456789'.repeat(4)
    const settings = settingsFrom([
      { source: 'file', values: { 'origin.ports': 443 } },
      assignmentLayer(['payments.credit=5', `dns.cookieSecret=${secret}`]),
    ])
    assert.equal(settings['origin.ports'], '443')
    assert.equal(settings['payments.credit'], '5')
    assert.equal(settings['dns.cookieSecret'], secret)
  })

  test('all errors are reported at once, each with its source', () => {
    const layers = [
      { source: 'a.json', values: { dns: { prot: 53, port: -1 }, store: 7 } },
      assignmentLayer(['edge.address=nonsense', 'chain.pollMs']),
      { source: 'b.json', values: [1] },
      {
        source: 'c.json',
        values: { __proto__: { x: 1 }, constructor: 1, 'dns.port': 1.5, 'http.port': '8o' },
      },
    ]
    assert.throws(
      () => settingsFrom(layers),
      (error: unknown) => {
        assert(isFault(error, 'config/invalid'))
        assert.deepEqual(error.message.split('\n'), [
          'a.json: dns.prot: there is no such setting (dns.port?)',
          'a.json: dns.port: must be a whole number from 0 to 65535, not -1',
          'a.json: store: there is no such setting',
          '--set: edge.address: must be an IPv4 address, not "nonsense"',
          '--set: chain.pollMs: must be a duration from 50ms to 1m, not "" (units: d, h, m, min, s, ms)',
          'b.json: (whole): there is no such setting',
          'c.json: constructor: there is no such setting',
          'c.json: dns.port: must be a whole number from 0 to 65535, not 1.5',
          'c.json: http.port: must be a whole number from 0 to 65535, not "8o"',
        ])
        return true
      },
    )
  })

  test('every default and every preset value keeps its own limits', () => {
    const defaults = Object.fromEntries(
      Object.entries(settingDefinitions).map(([name, entry]) => [name, entry.default]),
    )
    settingsFrom([{ source: 'defaults', values: defaults }])
    for (const [source, values] of Object.entries(presets)) settingsFrom([{ source, values }])
  })

  test('a file that is missing, broken or huge is a Fault that names it', async t => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-config-'))
    t.after(() => rm(folder, { recursive: true }))
    const path = join(folder, 'edge.json')
    const read = () => readSettings({ config: path, set: [] })
    await assert.rejects(read(), (e: unknown) => isFault(e, 'config/unreadable') && e.message.includes(path))
    await writeFile(path, '{ "dns": ')
    await assert.rejects(read(), (e: unknown) => isFault(e, 'config/invalid') && e.message.includes(path))
    await writeFile(path, ' '.repeat(1024 * 1024 + 1))
    await assert.rejects(read(), { code: 'config/unreadable', message: /limit of 1 MiB/ })
    await writeFile(path, '{"dns":{"port":53}}')
    assert.equal((await read()).settings['dns.port'], 53)
    await writeFile(
      path,
      '// written by hand\n{ "dns": { "port": "54", }, /* off */ "gateway.subdomains": false, }',
    )
    const { 'dns.port': port, 'gateway.subdomains': compress } = (await read()).settings
    assert.deepEqual([port, compress], [54, 'off'])
    await writeFile(path, '{"dns.port": 53,\n"dns.port": 54}')
    const { settings, repeated } = await readSettings({ config: path, set: [] })
    assert.equal(settings['dns.port'], 54)
    assert.throws(() => refuseRepeated(repeated, path), /edge\.json:2: "dns.port" appears twice/)
  })
})

test('no error quotes a value that may contain a key', () => {
  const names = ['chain.rpc', 'ens.rpc', 'ens.beacon', 'ipfs.gateways', 'dns.cookieSecret']
  for (const name of [...names, 'certificates.externalAccount'])
    assert.throws(
      () => settingsFrom([{ source: '--set', values: { [name]: 'example.org/hush' } }]),
      ({ message }: Error) => message.includes(name) && !message.includes('hush'),
    )
})

test('a list may be as long as its pattern allows, and an endless one gets its own message', () => {
  const read = (count: number) => {
    const values = { 'http.trustedProxies': Array(count).fill('198.51.100.0/24').join() }
    return settingsFrom([{ source: '--set', values }])
  }
  read(256)
  assert.throws(() => read(2000), /at most 16384 characters/)
})
