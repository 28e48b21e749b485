// Certificates for a network: three edges, a domain that its parent delegates to them, and an ACME server (pebble) that
// resolves the domain through the edges' own DNS and validates at ports 80 and 443.
// A proxy before it suggests an immediate renewal of the first certificate (RFC 9773).

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { Network, NetworkEdge } from '../../client/network/network-profile.ts'
import { parseCertificate } from '../../edge/acme/x509.ts'
import { startNsd } from '../conformance/lab.ts'
import { labAddresses, rootAddresses } from '../conformance/lab-zones.ts'
import { answers, type Namespace, openNamespace } from '../conformance/namespace.ts'
import { labMissing } from '../conformance/tools.ts'
import { atStandardPorts, EdgeProcess, startDevnet, untuned } from '../harness/launcher.ts'
import { inxtPath, projectRoot, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const [one, two] = labAddresses
const hosts = ['shop.lab', 'www.shop.lab'] as const
const [apex, www] = hosts
/**
 * A renewal is possible after a fiftieth of the lifetime, and other edges ask for certificates again after a
 * hundredth.
 */
const validityS = 500
const head = (serial: number): string =>
  `$TTL 300\n@ SOA ns1.nic.lab. hostmaster.nic.lab. ${serial} 3600 600 1209600 60\n`
const servers = `ns1.nic.lab. A ${one}\nns2.nic.lab. A ${two}\n`
const root = `${head(1)}@ NS a.\na. A ${rootAddresses[0]}\nlab NS ns1.nic.lab.\nlab NS ns2.nic.lab.\n${servers}`
const lab = (serial: number, more: string): string =>
  `${head(serial)}@ NS ns1.nic\n@ NS ns2.nic\n${servers}${more}`
const skip = labMissing() || toolsMissing('curl', 'pebble', 'openssl')

describe('certificates of a network', { skip }, () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  let net: string
  let network: Network
  /** By host: the edge whose turn it is to order. */
  let orderers: ReadonlyMap<string, NetworkEdge>
  let peers: ReadonlyMap<NetworkEdge, string>
  let pebble: Awaited<ReturnType<Namespace['start']>>
  const running = new Map<number, EdgeProcess>()

  const inxt = (...words: string[]) => namespace.run(process.execPath, [inxtPath, ...words, '--data', net])
  const statusOf = async ({ address }: NetworkEdge): Promise<EdgeStatus> =>
    JSON.parse((await namespace.run('curl', ['-sS', `http://${address}/inxt/status`])).stdout)
  const startEdge = async ({ number }: NetworkEdge): Promise<void> => {
    const settings = [
      'certificates.authority=https://127.0.0.1:14001/dir',
      `certificates.trustFile=${join(namespace.folder, 'pebble.pem')}`,
      'certificates.checkIntervalMs=1000',
      'certificates.handshakeWaitMs=60000',
    ]
    await running.get(number)!.start(settings)
  }
  const meeting = (edges: readonly NetworkEdge[]): Promise<true> =>
    until(`${edges.length} edges serve`, 120_000, async () => {
      const seen = await Promise.all(edges.map(async edge => (await statusOf(edge)).serving.length))
      return seen.every(count => count === edges.length) || undefined
    })
  const end = ({ number }: NetworkEdge, signal: NodeJS.Signals) => running.get(number)!.stop(signal)
  /**
   * The certificate with which an edge serves a page of `host`, verified by curl with the authority's root.
   */
  const certificateAt = async ({ address }: NetworkEdge, host: string): Promise<X509Certificate> => {
    const words = [
      '-sS',
      '--max-time',
      '120',
      '--cacert',
      join(namespace.folder, 'root.pem'),
      '-o',
      '/dev/null',
    ]
    const at = ['--resolve', `${host}:443:${address}`, '-w', '%{http_code}%{certs}', `https://${host}/`]
    const { code, stdout, stderr } = await namespace.run('curl', [...words, ...at])
    assert.equal(code, 0, `${host} at ${address}: ${stderr}`)
    assert.match(stdout, /^200/)
    return new X509Certificate(stdout.slice(stdout.indexOf('-----BEGIN')))
  }
  const issued = async (): Promise<number> =>
    [...(await namespace.logOf('pebble')).matchAll(/Issued certificate serial/g)].length

  const shown = async (): Promise<number> => {
    const counts = await Promise.all(network.edges.map(async edge => (await statusOf(edge)).counts))
    const sum = (name: string): number => counts.reduce((total, of) => total + (of[name] ?? 0), 0)
    return sum('certificates.shown') + sum('certificates.shownForOthers')
  }

  before(async () => {
    namespace = await openNamespace([...rootAddresses, ...labAddresses], one, stack)
    net = join(namespace.folder, 'net')
    await startNsd(namespace, 'root', rootAddresses, new Map([['.', await namespace.file('root', root)]]))
    await startNsd(namespace, 'lab', [one, two], new Map([['lab', await namespace.file('lab', lab(1, ''))]]))
    await answers(namespace, 'lab', one, 'lab')
    const devnet = stack.use(await startDevnet({ ...namespace.launch, flags: atStandardPorts(net, 3) }))
    network = await devnet.network()
    for (const edge of network.edges)
      running.set(edge.number, stack.use(EdgeProcess.adopt(net, edge, untuned(namespace.launch))))
    await delegate()
    const { edges } = network
    peers = new Map(await Promise.all(edges.map(async edge => [edge, (await statusOf(edge)).peer] as const)))
    const first = (host: string): NetworkEdge => {
      const [peer] = rendezvous(`certificate/${host}`, [...peers.values()], 1)
      return edges.find(edge => peers.get(edge) === peer)!
    }
    orderers = new Map(hosts.map(host => [host, first(host)]))
    const thirdEdge = edges.find(edge => ![...orderers.values()].includes(edge))!
    await startPebble(thirdEdge.address)
    await Promise.all(edges.map(startEdge))
    await meeting(edges)
    await domainServed()
  })
  after(() => stack.disposeAsync())

  /** Claims and delegates the domain, and resolves when an edge answers for it. */
  async function delegate(): Promise<void> {
    const claim = await inxt('domain', 'claim', apex, 'welcome', '--yes', '--json')
    assert.equal(claim.code, 0, claim.stderr)
    const named = JSON.parse(claim.stdout).servers as { host: string; addresses: string[] }[]
    const glue = named.map(({ host, addresses }) => `shop NS ${host}.\n${host}. A ${addresses[0]}\n`)
    await namespace.file('lab', lab(2, glue.join('')))
    await namespace.run('kill', ['-HUP', (await readFile(join(namespace.folder, 'lab.pid'), 'utf8')).trim()])
    await domainServed()
  }

  /** After a start, an edge answers SERVFAIL until it has asked the others whether the domain has records. */
  async function domainServed(): Promise<void> {
    await until('every edge serves the domain', 120_000, async () => {
      const requests = network.edges.map(({ address }) =>
        namespace.run('dig', [`@${address}`, '+tries=1', '+time=1', '+short', www, 'A']),
      )
      return (await Promise.all(requests)).every(({ stdout }) => /^127/m.test(stdout)) || undefined
    })
  }

  async function startPebble(resolver: string): Promise<void> {
    const [pem, key] = [join(namespace.folder, 'pebble.pem'), join(namespace.folder, 'pebble.key')]
    const made = [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-days',
      '2',
    ]
    const about = [
      '-subj',
      '/CN=pebble',
      '-addext',
      'subjectAltName=IP:127.0.0.1',
      '-keyout',
      key,
      '-out',
      pem,
    ]
    assert.equal((await namespace.run('openssl', [...made, ...about])).code, 0)
    const config = {
      listenAddress: '127.0.0.1:14000',
      managementListenAddress: '127.0.0.1:15000',
      certificate: pem,
      privateKey: key,
      httpPort: 80,
      tlsPort: 443,
      externalAccountBindingRequired: false,
      certificateValidityPeriod: validityS,
    }
    const file = await namespace.file('pebble.json', JSON.stringify({ pebble: config }))
    const settings = ['PEBBLE_VA_NOSLEEP=1', 'PEBBLE_WFE_NONCEREJECT=20', 'PEBBLE_AUTHZREUSE=0']
    const words = [...settings, 'pebble', '-config', file, '-strict']
    pebble = await namespace.start('pebble', 'env', [...words, '-dnsserver', `${resolver}:53`])
    await until('the authority', 60_000, async () => {
      const words = ['-sSk', '-o', join(namespace.folder, 'root.pem'), 'https://127.0.0.1:15000/roots/0']
      return (await namespace.run('curl', words)).code === 0 || undefined
    })
    const proxy = join(projectRoot, 'test', 'conformance', 'acme-proxy.ts')
    await namespace.start('proxy', process.execPath, [proxy, namespace.folder, '14001', '14000'])
    await until('the proxy', 60_000, async () => {
      const { stdout } = await namespace.run('curl', ['-sSk', 'https://127.0.0.1:14001/dir'])
      return stdout.includes('renewalInfo') || undefined
    })
  }

  test('the first visitor makes one edge order, and every edge serve', async () => {
    const { edges } = network
    const [queried] = edges.filter(edge => edge !== orderers.get(apex)) as [NetworkEdge]
    const { serialNumber } = await certificateAt(queried, apex)
    for (const edge of edges) assert.equal((await certificateAt(edge, apex)).serialNumber, serialNumber)
    assert.equal(await issued(), 1)
    let shownForOthers = 0
    for (const edge of edges) {
      const { counts, certificates } = await statusOf(edge)
      shownForOthers += counts['certificates.shownForOthers'] ?? 0
      assert.equal(counts['certificates.ordered'] ?? 0, edge === orderers.get(apex) ? 1 : 0)
      assert.deepEqual([certificates.held, certificates.problems], [1, []])
      const given = certificates.letters.map(({ host, peer }) => `${host} ${peer}`)
      const others = edges.filter(other => other !== edge).map(other => `${apex} ${peers.get(other)}`)
      assert.deepEqual(new Set(given), new Set(edge === orderers.get(apex) ? others : []))
    }
    // The authority resolves the name at this edge, whose answer names the edge itself first.
    assert.ok(shownForOthers > 0, 'what the authority saw was shown by an edge that did not order')
  })

  test('plain HTTP is redirected only at the host that has a certificate, and orders none', async () => {
    const visit = async ({ address }: NetworkEdge, host: string): Promise<string> => {
      const from = ['--interface', rootAddresses[0]!, '--resolve', `${host}:80:${address}`]
      const words = ['-sS', '-o', '/dev/null', '-w', '%{http_code} %{redirect_url}', `http://${host}/?a`]
      return (await namespace.run('curl', [...from, ...words])).stdout
    }
    for (const edge of network.edges)
      assert.deepEqual([await visit(edge, apex), await visit(edge, www)], [`308 https://${apex}/?a`, '200 '])
    assert.equal(await issued(), 1)
  })

  test('a renewal that the authority suggests is made early, and no handshake fails', async t => {
    const { edges } = network
    const old = await certificateAt(orderers.get(apex)!, apex)
    const shownBefore = await shown()
    await namespace.file('renew', '')
    let handshakes = 0
    const renewed = await until('every edge has the new certificate', 180_000, async () => {
      const seen: X509Certificate[] = []
      for (const edge of edges) {
        seen.push(await certificateAt(edge, apex))
        handshakes++
      }
      return seen.every(({ serialNumber }) => serialNumber !== old.serialNumber) ? seen : undefined
    })
    const afterS = (Date.now() - Date.parse(old.validFrom)) / 1000
    t.diagnostic(
      `${handshakes} handshakes, none refused; all had it ${afterS.toFixed(0)} s after the first began`,
    )
    assert.ok(afterS < (validityS * 2) / 3, 'before a renewal is due')
    assert.equal(new Set(renewed.map(({ serialNumber }) => serialNumber)).size, 1, 'one for all')
    assert.equal(await issued(), 2)
    // Whatever its settings, Pebble reuses one authorization in a hundred.
    const isNew = (await namespace.logOf('pebble')).includes('now 2 authorizations')
    assert.equal((await shown()) > shownBefore, isNew, 'a new authorization has a challenge of its own')
    const orders = [...(await namespace.logOf('proxy')).matchAll(/^order (.*)$/gm)].map(([, json]) =>
      JSON.parse(json!),
    )
    // A request with a rejected nonce is sent again, so there may be more than two.
    assert.equal(orders[0].replaces, undefined)
    assert.equal(orders.at(-1).replaces, parseCertificate(`${old}`).certId)
  })

  test('unregistered names below a domain are refused', async () => {
    const words = ['-sS', '--resolve', `x1.${apex}:443:${network.edges[0]!.address}`, `https://x1.${apex}/`]
    assert.match((await namespace.run('curl', words)).stderr, /unrecognized name/)
    assert.equal(await issued(), 2)
  })

  test('if the edge whose turn it is has died, the next one orders', async () => {
    const dead = orderers.get(www)!
    const left = network.edges.filter(edge => edge !== dead)
    await end(dead, 'SIGKILL')
    await meeting(left)
    const serials = new Set<string>()
    for (const edge of left) serials.add((await certificateAt(edge, www)).serialNumber)
    assert.equal(serials.size, 1)
    assert.equal(await issued(), 3)
  })

  test('without the authority, edges use certificates from their disk or other edges', async () => {
    pebble.kill('SIGKILL')
    const dead = orderers.get(www)!
    const edge = network.edges.find(other => other !== dead)!
    const before = await Promise.all(hosts.map(host => certificateAt(edge, host)))
    await end(edge, 'SIGTERM')
    await Promise.all([dead, edge].map(startEdge))
    await meeting(network.edges)
    assert.equal((await certificateAt(dead, www)).serialNumber, before[1]!.serialNumber)
    assert.equal((await statusOf(dead)).counts['certificates.ordered'] ?? 0, 0)
    const again = await Promise.all(hosts.map(host => certificateAt(edge, host)))
    assert.deepEqual(
      again.map(({ serialNumber }) => serialNumber),
      before.map(({ serialNumber }) => serialNumber),
    )
    assert.equal((await statusOf(edge)).counts['certificates.ordered'] ?? 0, 0)
  })
})
