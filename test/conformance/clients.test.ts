// Answers per client, queried by kdig and through resolvers that do or do not send the client subnet (RFC 7871). Each
// client gets its own edge from the addresses that the owner signed, and a validating resolver accepts the answer.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { inxt, projectRoot } from '../harness/processes.ts'
import { answers, type Namespace, openNamespace } from './namespace.ts'
import { labMissing } from './tools.ts'

const subject = '46.1.1.1'
const resolvers = { unbound: '62.1.1.1', recursor: '63.1.1.1', named: '64.1.1.1' } as const
const [first, second, third] = ['203.0.113.1', '203.0.113.2', '203.0.113.3']
/**
 * The resolvers themselves belong to the third edge. So a client with another edge proves that the resolver sent its
 * subnet.
 */
const map = `60.0.0.0/8 = ${first}
60.1.0.0/16 = ${second}
61.0.0.0/8 = ${second}
62.0.0.0/7 = ${third}
64.0.0.0/8 = ${third}
2001:db8:60::/48 = ${second}
`
/**
 * The first client is in no line of the map. Its answer is an estimate that a resolver must not cache for others.
 */
const clients: [address: string, edge: string][] = [
  ['9.9.9.9', first],
  ['60.2.1.1', first],
  ['61.1.1.1', second],
  ['60.1.1.1', second],
  ['60.2.2.1', first],
]
const zone = `$TTL 3600
@ SOA ns1 hostmaster 1 14400 3600 1209600 300
@ NS ns1
ns1 A ${subject}
`
const missing = labMissing()

describe('answers per client', { skip: missing }, () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  before(async () => {
    const addresses = [subject, ...Object.values(resolvers), ...clients.map(([address]) => address)]
    namespace = await openNamespace(addresses, resolvers.unbound, stack)
    const anchor = await startSubject(namespace)
    await Promise.all([
      startUnbound(namespace, anchor.key),
      startRecursor(namespace, anchor.ds),
      startNamed(namespace, anchor.ds),
    ])
    await Promise.all(
      Object.entries(resolvers).map(([label, at]) => answers(namespace, label, at, 'example.lab')),
    )
  })
  after(() => stack.disposeAsync())

  test('have the scope that they depend on, and no scope contains another', async () => {
    const rows: [subnet: string, edge: string, scope: number][] = [
      ['60.2.0.0/24', first, 15],
      ['60.1.7.0/24', second, 16],
      ['60.1.7.8/32', second, 16],
      ['60.128.0.0/16', first, 9],
      ['61.9.9.0/24', second, 8],
      ['10.0.0.0/24', first, 3],
      ['2001:db8:60:100::/56', second, 48],
      ['2001:db8:61::/48', first, 48],
    ]
    const problems: string[] = []
    for (const [subnet, edge, scope] of rows) {
      const { stdout } = await namespace.run('kdig', [
        `@${subject}`,
        `+subnet=${subnet}`,
        'www.example.lab',
        'A',
      ])
      if (stdout.includes(edge) && stdout.includes(`CLIENT-SUBNET: ${subnet}/${scope}\n`)) continue
      problems.push(`${subnet}\n${stdout}`)
    }
    assert.equal(problems.length, 0, problems.join('\n'))
  })

  test('depend on the address of the resolver if it sends no subnet or refuses its use', async () => {
    for (const words of [[], ['+subnet=0.0.0.0/0'], ['+subnet=::/0']]) {
      const { stdout } = await namespace.run('kdig', [
        `@${subject}`,
        '-b',
        resolvers.named,
        ...words,
        'www.example.lab',
        'A',
      ])
      assert.ok(stdout.includes(third), stdout)
      assert.equal(/CLIENT-SUBNET: \S+\/0\/0/.test(stdout), words.length > 0, stdout)
    }
  })

  const edgeFor = async (resolver: string, client: string): Promise<string> => {
    const words = [`@${resolver}`, '-b', client, '+dnssec', '+tries=2', '+time=5', 'www.example.lab', 'A']
    const { stdout } = await namespace.run('dig', words)
    assert.match(stdout, /^;; flags:[^;]* ad[; ]/m, `validated:\n${stdout}`)
    return /\sA\s(203\.0\.113\.\d)$/m.exec(stdout)?.[1] ?? stdout
  }
  for (const resolver of ['unbound', 'recursor'] as const) {
    test(`reach each client through ${resolver}, validated`, async () => {
      // Queried twice, so that the cached answer is checked too.
      for (let round = 0; round < 2; round++)
        for (const [client, edge] of clients)
          assert.equal(await edgeFor(resolvers[resolver], client), edge, client)
    })
  }
  test('are those of the resolver through named, which sends no subnet', async () => {
    for (const [client] of clients) assert.equal(await edgeFor(resolvers.named, client), third, client)
  })
})

/** Signs the zone, starts the tested server, and returns the zone's key as trust anchor. */
async function startSubject(namespace: Namespace): Promise<{ key: string; ds: string }> {
  const [plain, edges] = [await namespace.file('plain', zone), await namespace.file('edges', edgesFile)]
  await namespace.file('map', map)
  const file = (name: string): string => join(namespace.folder, name)
  const words = [
    'domain',
    'zone',
    'sign',
    plain,
    '--zone',
    'example.lab',
    '--out',
    file('zone'),
    '--keys',
    file('keys'),
  ]
  const signed = await inxt([...words, '--edges', edges, '--site', 'www', '--bundle', file('bundle')])
  assert.equal(signed.code, 0, signed.stderr)
  const script = join(projectRoot, 'test', 'conformance', 'clients-server.ts')
  await namespace.start('subject', process.execPath, [script, subject, namespace.folder])
  await answers(namespace, 'subject', subject, 'example.lab')
  const { stdout } = await namespace.run('dig', [`@${subject}`, '+noall', '+answer', 'example.lab', 'DNSKEY'])
  const key = await namespace.file('anchor.key', stdout)
  const made = await namespace.run('dnssec-dsfromkey', ['-2', '-f', key, 'example.lab'])
  return { key, ds: made.stdout.trim().replace(/^.*\sDS\s+/, '') }
}

const edgesFile = JSON.stringify([first, second, third].map(ipv4 => ({ ipv4 })))

async function startUnbound(namespace: Namespace, keyFile: string): Promise<void> {
  const config = await namespace.file(
    'unbound.conf',
    `server:
  interface: ${resolvers.unbound}
  access-control: 0.0.0.0/0 allow
  do-ip6: no
  username: ""
  chroot: ""
  directory: "${namespace.folder}"
  pidfile: "${namespace.folder}/unbound.pid"
  use-syslog: no
  module-config: "subnetcache validator iterator"
  send-client-subnet: ${subject}
  trust-anchor-file: "${keyFile}"
remote-control:
  control-enable: no
stub-zone:
  name: example.lab
  stub-addr: ${subject}
`,
  )
  await namespace.start('unbound', 'unbound', ['-d', '-c', config])
}

async function startRecursor(namespace: Namespace, ds: string): Promise<void> {
  const lua = await namespace.file('recursor.lua', `clearTA('.')\naddTA('example.lab', '${ds}')\n`)
  await namespace.file('recursor.conf', '')
  await namespace.start('recursor', 'pdns_recursor', [
    `--config-dir=${namespace.folder}`,
    `--socket-dir=${namespace.folder}`,
    '--daemon=no',
    '--setuid=',
    '--setgid=',
    `--local-address=${resolvers.recursor}`,
    `--lua-config-file=${lua}`,
    '--dnssec=validate',
    '--threads=1',
    '--disable-syslog',
    '--dont-query=',
    '--security-poll-suffix=',
    '--allow-from=0.0.0.0/0',
    '--write-pid=no',
    `--forward-zones=example.lab=${subject}`,
    `--edns-subnet-allow-list=${subject}`,
  ])
}

async function startNamed(namespace: Namespace, ds: string): Promise<void> {
  const [tag, algorithm, digestType, ...digest] = ds.split(/\s+/)
  const config = await namespace.file(
    'named.conf',
    `options {
  directory "${namespace.folder}";
  pid-file "${namespace.folder}/named.pid";
  session-keyfile "${namespace.folder}/named.session";
  listen-on { ${resolvers.named}; };
  listen-on-v6 { none; };
  query-source address ${resolvers.named};
  allow-query { any; };
  recursion yes;
  allow-recursion { any; };
  dnssec-validation yes;
};
controls { };
trust-anchors { example.lab static-ds ${tag} ${algorithm} ${digestType} "${digest.join('')}"; };
zone "example.lab" { type static-stub; server-addresses { ${subject}; }; };
`,
  )
  await namespace.start('named', 'named', ['-4', '-f', '-c', config])
}
