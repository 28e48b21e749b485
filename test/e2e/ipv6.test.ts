// Edges that clients reach over IPv6: three edges in a network namespace, two of them with an IPv6 address, so that A
// and AAAA records name different edges. dig, curl and delv use IPv6.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { type Namespace, openNamespace } from '../conformance/namespace.ts'
import { namespaceMissing } from '../conformance/tools.ts'
import { atStandardPorts, EdgeProcess, startDevnet, untuned } from '../harness/launcher.ts'
import { inxtPath, projectRoot, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const [one, two] = ['fd00::1', 'fd00::2'] as const
const both = /^fd00::1 fd00::2$/
const skip = namespaceMissing() || toolsMissing('dig', 'delv', 'curl')

describe('edges with IPv6', { skip }, () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  let net: string
  let edges: readonly NetworkEdge[]

  const shown = async (server: string, ...words: string[]): Promise<string> => {
    const { stdout } = await namespace.run('dig', [`@${server}`, '+tries=3', '+time=5', '+short', ...words])
    return stdout.trim().split('\n').sort().join(' ')
  }
  const restart = (edge: NetworkEdge, ...settings: string[]): Promise<void> =>
    stack.use(EdgeProcess.adopt(net, edge, untuned(namespace.launch))).start(settings)

  before(async () => {
    namespace = await openNamespace([one, two], '127.0.0.1', stack)
    net = join(namespace.folder, 'net')
    edges = stack.use(await startDevnet({ ...namespace.launch, flags: atStandardPorts(net, 3) })).edges
    const map = await namespace.file('map', '2001:db8:1::/48 = fd00::2\n')
    await restart(edges[0]!, `edge.ipv6=${one}`, `clients.map=${map}`)
    await restart(edges[1]!, `edge.ipv6=${two}`)
    for (const server of [one, two, edges[2]!.address]) {
      await answered(server, ['welcome.inxt', 'AAAA'], both)
    }
  })
  after(() => stack.disposeAsync())

  /** Membership may suspect an edge for a moment, so the test waits for the right answer. */
  const answered = (server: string, words: readonly string[], wanted: RegExp): Promise<true> =>
    until(`${server} answers ${words.join(' ')}`, 90_000, async () => {
      return wanted.test(await shown(server, ...words)) || undefined
    })

  test('the suffix names the IPv6 addresses beside the IPv4 ones', async () => {
    const [first, second, third] = edges.map(({ address }) => address)
    for (const server of [one, two]) {
      await answered(server, ['welcome.inxt', 'A', '+tcp'], RegExp(`^${first} ${second} ${third}$`))
      const https = /^1 \. alpn="h2,http\/1\.1" ipv4hint=\S+ ipv6hint=fd00::1,fd00::2$/
      await answered(server, ['welcome.inxt', 'HTTPS'], https)
      const glue = await namespace.run('dig', [`@${server}`, '+norec', 'inxt', 'NS'])
      assert.match(glue.stdout, /^e-[0-9a-f]{8}\.ns\.inxt\.\s\d+\sIN\sAAAA\sfd00::1$/m)
    }
  })

  test('clients of a prefix get the edge of the client map', async () => {
    await answered(one, ['+subnet=2001:db8:1::/48', 'welcome.inxt', 'AAAA'], /^fd00::2$/)
    await answered(one, ['+subnet=2001:db8:2::/48', 'welcome.inxt', 'AAAA'], both)
  })

  test('HTTP and HTTPS work over IPv6, for the site and for the edge itself', async () => {
    const page = await readFile(join(projectRoot, 'examples', 'sites', 'welcome', 'index.html'), 'utf8')
    const trust = ['--cacert', join(net, 'authority', 'local-authority.pem')]
    for (const [server, scheme] of [one, two].flatMap(server => [
      [server, 'http'],
      [server, 'https'],
    ])) {
      const at = ['--resolve', `welcome.inxt:80:[${server}]`, '--resolve', `welcome.inxt:443:[${server}]`]
      const got = await namespace.run('curl', ['-sS', '-6', ...trust, ...at, `${scheme}://welcome.inxt/`])
      assert.equal(got.stdout, page, got.stderr)
    }
    for (const server of [one, two]) {
      const own = await namespace.run('curl', ['-sS', `http://[${server}]/inxt/status`])
      assert.match(own.stdout, /^\{\s*"peer"/, own.stderr)
    }
  })

  test('an owner presigns the addresses, and delv validates the selected ones', async () => {
    const zone = await namespace.file(
      'zone',
      '$TTL 300\n@ SOA ns.example.net. host 1 7200 3600 1209600 300\n  NS ns.example.net.\n',
    )
    const words = [
      'domain',
      'zone',
      'publish',
      zone,
      'welcome',
      '--data',
      net,
      '--keys',
      join(namespace.folder, 'keys'),
      '--json',
    ]
    const { code, stderr } = await namespace.run(process.execPath, [inxtPath, ...words])
    assert.equal(code, 0, stderr)
    const dnskey = await until('the key of the zone', 60_000, async () => {
      return (await shown(one, 'welcome.inxt', 'DNSKEY')) || undefined
    })
    const [flags, protocol, algorithm, ...key] = dnskey.split(' ')
    const anchor = `trust-anchors { "welcome.inxt" static-key ${flags} ${protocol} ${algorithm} "${key.join('')}"; };`
    const file = await namespace.file('anchor', anchor)
    for (const server of [one, edges[2]!.address]) {
      const request = async (type: string): Promise<string> => {
        const about = [`@${server}`, '-a', file, '+root=welcome.inxt', '+nodnssec', 'welcome.inxt', type]
        const { stdout, stderr } = await namespace.run('delv', about)
        return stdout + stderr
      }
      await until(`${server} names both`, 60_000, async () => {
        const text = await request('AAAA')
        assert.match(text, /; fully validated/)
        const named = [...text.matchAll(/IN\s+AAAA\s+(\S+)/g)].map(([, address]) => address)
        return both.test(named.sort().join(' ')) || undefined
      })
      assert.match(await request('HTTPS'), /; fully validated[\s\S]*HTTPS\s+1 \. alpn="h2,http\/1\.1"/)
    }
  })

  test('an address that its machine loses leaves DNS until it returns', async () => {
    for (const [action, wanted] of [
      ['del', /^fd00::1$/],
      ['add', both],
    ] as const) {
      const { code, stderr } = await namespace.run('ip', ['address', action, `${two}/128`, 'dev', 'lo'])
      assert.equal(code, 0, stderr)
      for (const { address } of edges) await answered(address, ['welcome.inxt', 'AAAA'], wanted)
    }
    await answered(two, ['welcome.inxt', 'AAAA'], both)
  })
})
