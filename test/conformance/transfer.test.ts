// NSD, Knot and BIND as secondary servers: they transfer a zone from ours with TSIG, and again at each NOTIFY.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { chmod, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { inxtPath, until } from '../harness/processes.ts'
import { type Namespace, openNamespace } from './namespace.ts'
import { labMissing } from './tools.ts'

const primary = '53.1.1.1'
const secondaries = { nsd: '53.1.1.2', knot: '53.1.1.3', named: '53.1.1.4' } as const
const otherAddress = '53.1.1.9'
const hosts = 20_000
const secret = Buffer.alloc(32, 5).toString('base64')

function zoneText(serial: number): string {
  // The next refresh is an hour away, so only NOTIFY brings a new version sooner.
  const head = `$TTL 60\n@ SOA ns hostmaster ${serial} 3600 600 1209600 60\n@ NS ns\nns A ${primary}\n`
  const lines = Array.from({ length: hosts }, (_, i) => `h${i} A 10.0.${i >> 8}.${i & 255}\n`)
  return `${head}${lines.join('')}www A 192.0.2.${serial}\nchild NS ns.child\nns.child A 192.0.2.200\n`
}

describe('zone transfer', { skip: labMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  let file: string
  let server: ChildProcess
  const startPrimary = (label: string): Promise<ChildProcess> =>
    namespace.start(label, process.execPath, [
      inxtPath,
      'serve',
      'dns',
      `example.com=${file}`,
      '--dns',
      primary,
      '--tsig-file',
      join(namespace.folder, 'key'),
      '--journal',
      join(namespace.folder, 'journal'),
      '--transfer',
      `example.com=${Object.values(secondaries).join(',')}`,
    ])
  before(async () => {
    namespace = await openNamespace([primary, otherAddress, ...Object.values(secondaries)], primary, stack)
    file = await namespace.file('zone', zoneText(1))
    await chmod(
      await namespace.file('key', `key "second.key" { algorithm hmac-sha256; secret "${secret}"; };\n`),
      0o600,
    )
    await namespace.file(
      'wrong',
      `key "second.key" { algorithm hmac-sha256; secret "${'A'.repeat(43)}="; };\n`,
    )
    server = await startPrimary('primary')
    await until('the primary', 60_000, async () => ((await serialAt(primary)) === 1 ? true : undefined))
    await Promise.all([startNsd(namespace), startKnot(namespace), startBind(namespace)])
  })
  after(() => stack.disposeAsync())

  const dig = async (...words: string[]): Promise<string> =>
    (await namespace.run('dig', ['+tries=3', '+time=10', ...words])).stdout
  const serialAt = async (server: string): Promise<number> =>
    Number((await dig(`@${server}`, '+short', 'example.com', 'SOA')).split(' ')[2])
  const logs = async (): Promise<string> =>
    (await Promise.all(['primary', ...Object.keys(secondaries)].map(namespace.logOf))).join('\n')

  for (const [label, address] of Object.entries(secondaries)) {
    test(`${label} takes the zone`, async () => {
      await until(`serial 1 at ${label}`, 60_000, async () =>
        (await serialAt(address)) === 1 ? true : undefined,
      )
      assert.equal(await dig(`@${address}`, '+short', `h${hosts - 1}.example.com`), '10.0.78.31\n')
    })
  }
  test('NOTIFY brings a new version to each of them', async () => {
    await writeFile(`${file}.new`, zoneText(2))
    await rename(`${file}.new`, file)
    for (const [label, address] of Object.entries(secondaries)) {
      await until(`serial 2 at ${label}`, 60_000, async () =>
        (await serialAt(address)) === 2 ? true : undefined,
      )
      assert.equal(await dig(`@${address}`, '+short', 'www.example.com'), '192.0.2.2\n')
    }
    const frames = (await logs()).match(/a secondary was notified/g) ?? []
    assert.ok(frames.length >= 3, await logs())
  })
  test('only the changes are transferred, as the logs of Knot and BIND and dig show', async () => {
    assert.match(await namespace.logOf('knot'), /IXFR, incoming, .* finished, .* 1 messages/)
    assert.match(await namespace.logOf('named'), /Transfer completed: 1 messages, 6 records/)
    const keyed = ['-b', secondaries.nsd, '-k', join(namespace.folder, 'key')]
    const changes = await dig(`@${primary}`, 'example.com', 'IXFR=1', ...keyed)
    assert.match(changes, /XFR size: 6 records/)
    assert.deepEqual(changes.match(/192\.0\.2\.\d+/g), ['192.0.2.1', '192.0.2.2'])
    // A version that the server no longer knows is transferred whole.
    assert.match(await dig(`@${primary}`, 'example.com', 'IXFR=0', ...keyed), /XFR size: 20007 records/)
  })
  test('a restarted primary still transfers only the changes', async () => {
    const ended = once(server, 'exit')
    server.kill('SIGTERM')
    await ended
    server = await startPrimary('again')
    await until('the primary', 60_000, async () => ((await serialAt(primary)) === 2 ? true : undefined))
    const keyed = ['-b', secondaries.nsd, '-k', join(namespace.folder, 'key')]
    assert.match(await dig(`@${primary}`, 'example.com', 'IXFR=1', ...keyed), /XFR size: 6 records/)
  })
  test('dig can transfer the zone with the key, but not without it, with another key or from elsewhere', async () => {
    const axfr = [`@${primary}`, 'example.com', 'AXFR', '-b']
    const whole = await dig(...axfr, secondaries.nsd, '-k', join(namespace.folder, 'key'))
    assert.match(whole, new RegExp(`XFR size: ${hosts + 7} records`))
    assert.match(await dig(...axfr, secondaries.nsd), /Transfer failed/)
    assert.match(await dig(...axfr, otherAddress, '-k', join(namespace.folder, 'key')), /Transfer failed/)
    const forged = await dig(...axfr, secondaries.nsd, '-k', join(namespace.folder, 'wrong'))
    assert.match(forged, /BADSIG|NOTAUTH|Transfer failed/)
    assert.doesNotMatch(forged, /192\.0\.2\./)
  })
  test('the log contains no secret', async () => {
    assert.ok(!(await readFile(join(namespace.folder, 'primary.log'), 'utf8')).includes(secret))
  })
})

async function startNsd(namespace: Namespace): Promise<void> {
  const path = (what: string): string => `"${join(namespace.folder, what)}"`
  const config = await namespace.file(
    'nsd.conf',
    `server:
  ip-address: ${secondaries.nsd}
  username: ""
  chroot: ""
  zonesdir: ""
  database: ""
  pidfile: ${path('nsd.pid')}
  xfrdfile: ${path('nsd.xfrd')}
  zonelistfile: ${path('nsd.zonelist')}
  xfrdir: "${namespace.folder}"
remote-control:
  control-enable: no
key:
  name: "second.key"
  algorithm: hmac-sha256
  secret: "${secret}"
zone:
  name: "example.com"
  zonefile: ${path('nsd.zone')}
  request-xfr: ${primary} second.key
  allow-notify: ${primary} second.key
  outgoing-interface: ${secondaries.nsd}
`,
  )
  await namespace.start('nsd', 'nsd', ['-d', '-c', config])
}

async function startKnot(namespace: Namespace): Promise<void> {
  const config = await namespace.file(
    'knot.conf',
    `server:
    listen: ${secondaries.knot}@53
    rundir: "${namespace.folder}"
    user: root
database:
    storage: "${namespace.folder}"
key:
  - id: second.key
    algorithm: hmac-sha256
    secret: ${secret}
remote:
  - id: primary
    address: ${primary}@53
    via: ${secondaries.knot}
    key: second.key
acl:
  - id: told
    address: ${primary}
    key: second.key
    action: notify
zone:
  - domain: example.com
    storage: "${namespace.folder}"
    file: knot.zone
    master: primary
    acl: told
`,
  )
  await namespace.start('knot', 'knotd', ['-c', config])
}

async function startBind(namespace: Namespace): Promise<void> {
  const config = await namespace.file(
    'named.conf',
    `options {
  directory "${namespace.folder}"; pid-file none; session-keyfile none; listen-on { ${secondaries.named}; };
  listen-on-v6 { none; }; recursion no; dnssec-validation no; transfer-source ${secondaries.named};
};
controls { };
include "${join(namespace.folder, 'key')}";
server ${primary} { keys { "second.key"; }; };
zone "example.com" {
  type secondary; primaries { ${primary} key "second.key"; }; allow-notify { key "second.key"; };
  file "named.zone"; masterfile-format text;
};
`,
  )
  await namespace.start('named', 'named', ['-g', '-c', config])
}
