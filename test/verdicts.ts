// `npm run test:long -- verdicts`: what owners and operators see when one of three edges fails its visitors.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../base/api/edge.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { poll } from '../base/io/poll.ts'
import { checkRunning } from '../client/checks/check-running-edge.ts'
import { addIpv6, cutIpv6, ipv6Of } from './bed/ipv6-links.ts'
import { addFront, breakFront, closePorts, closeUdpPort, frontPort } from './bed/link-faults.ts'
import {
  type OpenNetwork,
  type Operator,
  openNetworkMissing,
  prepareOpenNetwork,
  suffix,
} from './bed/open-network.ts'
import { addPublisher, contentOf, type Publisher, type Site } from './chaos/operators/publisher.ts'
import { writeSite } from './chaos/sites.ts'
import { until } from './harness/processes.ts'
import { followToHttps, lookUp } from './harness/visitor.ts'
import { enterPrivateNetwork } from './private-network.ts'
import { searchPath } from './tools.ts'
import { useBuild } from './use-build.ts'

process.env['PATH'] = searchPath
enterPrivateNetwork()

const deadlineMs = 180_000
const endpointOf = ({ plan }: Operator) => ({ address: plan.address, httpPort: 80 })

describe('one careless operator of three', { skip: openNetworkMissing() }, () => {
  const stack = new AsyncDisposableStack()
  const site: Site = { name: 'mysite', attempted: 0, confirmed: 0 }
  let network: OpenNetwork
  let publisher: Publisher
  let careless: Operator

  before(async () => {
    useBuild()
    network = await prepareOpenNetwork(3, stack)
    careless = network.operators[2]!
    publisher = await addPublisher(network, network.regions[0]!.machine, stack)
    await network.chain.addNames([{ label: site.name }, { label: 'proxied' }], publisher.account)
    // The certificate authority prefers IPv6, so its machine needs it too.
    addIpv6(network.bed, [1, 2, 3, 4, 5])
    for (const { plan } of network.operators) {
      const settings = JSON.parse(readFileSync(plan.configFile, 'utf8'))
      writeFileSync(plan.configFile, JSON.stringify({ ...settings, 'edge.ipv6': ipv6Of(plan.number) }))
    }
    appendFileSync(join(network.folder, 'issuer.pem'), `\n${createCertificate('trusted')}`)
    createCertificate('self-signed')
    await network.start(originSettings())
    await publisher.addNetwork()
    assert.equal(await publisher.publish(site), undefined)
  })
  after(() => stack.disposeAsync())

  const originSettings = (): string[] => [
    `origin.privateNetworks=${network.bed.hub}/32`,
    'origin.ports=1-65535',
  ]

  const visitCareless = (name: string, path = '/') =>
    followToHttps({ address: careless.plan.address, host: `${name}.${suffix}`, path, timeout: 120_000 })

  function createCertificate(name: string): string {
    const words = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -addext subjectAltName=DNS:*.${suffix}`
    execFileSync('openssl', `${words} -keyout ${name}.key -out ${name}.pem`.split(' '), {
      cwd: network.folder,
      stdio: 'ignore',
    })
    return readFileSync(join(network.folder, `${name}.pem`), 'utf8')
  }

  /** Puts nginx before the careless edge. With a certificate, it ends TLS and redirects the visitors of sites there. */
  function proxy({ pages = '', all = '', certificate = '' }): Disposable {
    const { bed, folder } = network
    const pass = `proxy_pass http://${careless.plan.address};`
    const paths = `${all} location / { ${pass} ${pages} } location /.well-known/ { ${pass} }`
    const [plain, file] = [`listen ${frontPort(80)};`, join(folder, certificate)]
    const secure = `listen ${frontPort(443)} ssl; ssl_certificate ${file}.pem; ssl_certificate_key ${file}.key;`
    const http = `
      proxy_cache_path ${mkdtempSync(join(folder, 'cache-'))} keys_zone=pages:1m use_temp_path=off;
      proxy_cache_key $scheme$host$request_uri; proxy_set_header Host $host; proxy_http_version 1.1;
      proxy_set_header X-Forwarded-For $remote_addr;
      server { ${plain} location / { ${pass} } }
      server { ${plain} server_name .${suffix}; ${certificate ? 'return 301 https://$host$request_uri;' : paths} }
      ${certificate && `server { ${secure} ${paths} }`}`
    return {
      [Symbol.dispose]: addFront(bed, careless.plan.number, certificate ? [80, 443] : [80], folder, http),
    }
  }

  /** Loads the start page from the careless edge, and returns the version that it names. */
  function readVersion(): string {
    const words = `-sfL --noproxy * --retry 5 --retry-connrefused --cacert issuer.pem -o page -w %header{x-inxt-site}`
    const target = ['--connect-to', `::${careless.plan.address}:`, `http://${site.name}.${suffix}/`]
    const [program, ...inside] = network.inside(network.regions[0]!.machine)
    return execFileSync(program!, [...inside, 'curl', ...words.split(' '), ...target], {
      cwd: network.folder,
      encoding: 'utf8',
    })
  }

  async function untilProblem(kind: string, isWanted: boolean): Promise<void> {
    await until(`the problem "${kind}" ${isWanted ? 'begins' : 'ends'}`, deadlineMs, async () => {
      return (
        (await careless.status()).problems?.some(problem => problem.kind === kind) === isWanted || undefined
      )
    })
  }

  /** Waits until all name servers agree, the careless edge included. */
  async function untilNamed(
    name: string,
    isWanted: boolean,
    meanwhile?: () => Promise<unknown>,
  ): Promise<string> {
    const startedAt = performance.now()
    await until(`the edge is ${isWanted ? 'in' : 'out of'} the answers for ${name}`, deadlineMs, async () => {
      await meanwhile?.()
      // The edge in the other region names only one of the two far ones in each answer.
      const answers = network.operators.map(({ plan }) =>
        Promise.all([1, 2, 3].map(() => lookUp(plan.address, `${name}.${suffix}`, 'A'))),
      )
      const all = (await Promise.all(answers)).map(some => some.flat())
      return (
        all.every(named => named.length > 0 && named.includes(careless.plan.address) === isWanted) ||
        undefined
      )
    })
    return `${isWanted ? 'in' : 'out'} after ${Math.round((performance.now() - startedAt) / 1000)} s`
  }

  /** Watches all name servers for as long as a new verdict would take. */
  async function assertNeverNamed(name: string): Promise<void> {
    const isNamed = async (): Promise<boolean> => {
      const answers = network.operators.map(({ plan }) =>
        lookUp(plan.address, `${name}.${suffix}`, 'A').catch(() => []),
      )
      return (await Promise.all(answers)).flat().includes(careless.plan.address)
    }
    assert.ok(!(await poll({ withinMs: 12_000, pauseMs: 100 }, isNamed)), `the edge is named for ${name}`)
  }

  async function reasonFor(name: string): Promise<string | undefined> {
    const { candidates } = await callEdge(endpointOf(network.operators[0]!), edgeApi.why, { query: { name } })
    return candidates.find(({ address }) => address === careless.plan.address)?.reason
  }

  test('a broken front takes the edge out of DNS, and its operator is told', async t => {
    {
      using faults = new DisposableStack()
      faults.defer(breakFront(network.bed, careless.plan.number, 443, network.folder))
      t.diagnostic(await untilNamed(site.name, false))
      assert.equal(await reasonFor(site.name), 'fails its probes')
      const failed = checkRunning(await careless.status(), false).filter(({ state }) => state === 'failed')
      assert.deepEqual(
        failed.map(({ name }) => name),
        ['probes'],
      )
      await careless.start(originSettings())
      await assertNeverNamed(site.name)
    }
    t.diagnostic(await untilNamed(site.name, true))
  })

  test('so does a certificate that browsers refuse', async t => {
    {
      using _ = proxy({ certificate: 'self-signed' })
      t.diagnostic(await untilNamed(site.name, false))
    }
    using _ = proxy({ certificate: 'trusted', pages: 'proxy_cache pages;' })
    t.diagnostic(await untilNamed(site.name, true))
  })

  test("probes are not in the owner's statistics", async () => {
    const requests = async (): Promise<number[]> => {
      const { edges } = JSON.parse(await publisher.run(['stats', site.name, '--json'])) as {
        edges: { requests: number }[]
      }
      return edges.map(edge => edge.requests)
    }
    assert.deepEqual(await requests(), [0, 0, 0])
  })

  for (const certificate of ['', 'trusted'])
    test(`a cache with an old page takes the edge out for that site, over HTTP${certificate && 'S'}`, async t => {
      {
        const pages = 'proxy_cache pages; proxy_ignore_headers Cache-Control; proxy_cache_valid any 1h;'
        using _ = proxy({ certificate, pages })
        const cached = readVersion()
        assert.equal(await publisher.publish(site), undefined)
        t.diagnostic(await untilNamed(site.name, false))
        assert.equal(readVersion(), cached)
        assert.equal(await reasonFor(site.name), 'fails or is stale for the site')
      }
      t.diagnostic(await untilNamed(site.name, true))
    })

  test('a slow front is noticed behind its redirect to HTTPS', async () => {
    {
      using _ = proxy({ certificate: 'trusted', all: 'limit_rate 12k;' })
      await untilProblem('slow', true)
    }
    await untilProblem('slow', false)
  })

  test('an edge whose IPv6 fails loses only that address', async () => {
    const untilIpv6 = (isWanted: boolean) =>
      until(`the IPv6 address is ${isWanted ? 'in' : 'out of'} the answers`, deadlineMs, async () => {
        const named = await lookUp(network.operators[0]!.plan.address, `${site.name}.${suffix}`, 'AAAA')
        return (named.length > 0 && named.includes(ipv6Of(careless.plan.number)) === isWanted) || undefined
      })
    await untilIpv6(true)
    {
      using _ = { [Symbol.dispose]: cutIpv6(careless.plan.number) }
      await untilProblem('ipv6', true)
      await untilIpv6(false)
      await untilNamed(site.name, true)
    }
    await untilIpv6(true)
  })

  test('a publication succeeds although the edge can never confirm it', async () => {
    {
      using faults = new DisposableStack()
      faults.defer(closePorts(network.bed, careless.plan.number, [53]))
      assert.equal(await publisher.publish(site), undefined)
      assert.equal(await reasonFor(site.name), 'ports closed')
    }
    await untilNamed(site.name, true)
  })

  test('an edge that cannot use the origin of an API leaves that site only, also after a restart', async t => {
    let refused = ''
    const ownRequests = new Set<string>()
    const origin = createServer(({ socket, method, url, headers }, response) => {
      if (headers['user-agent'] === 'inxt-probe')
        ownRequests.add(`${method} ${url} for ${headers['x-forwarded-for']}`)
      if (socket.remoteAddress === refused) socket.destroy()
      else response.setHeader('Cache-Control', 'no-store').end()
    })
    await once(origin.listen(0, network.bed.hub), 'listening')
    t.after(() => origin.close().closeAllConnections())
    const rule = `/api/* http://${network.bed.hub}:${(origin.address() as AddressInfo).port}/:splat 200`
    const files = [
      { path: '_redirects', bytes: Buffer.from(rule) },
      { path: 'index.html', bytes: Buffer.from('start') },
    ]
    await publisher.run([
      'publish',
      await writeSite({ name: 'proxied', files }, network.folder),
      'proxied',
      '--edges=all',
      '--yes',
    ])
    refused = careless.plan.address
    t.diagnostic(await untilNamed('proxied', false, () => visitCareless('proxied', '/api/orders?token=1')))
    assert.equal(await reasonFor('proxied'), 'fails or is stale for the site')
    assert.match(await publisher.doctor('proxied'), /\/api\/\* fails at /)
    await untilNamed(site.name, true)
    await careless.start(originSettings())
    await assertNeverNamed('proxied')
    refused = ''
    t.diagnostic(await untilNamed('proxied', true))
    assert.deepEqual([...ownRequests], ['HEAD / for 192.0.0.8'])
  })

  test('an edge without gossip names the others, and fetches new versions over TCP', async t => {
    {
      using _ = { [Symbol.dispose]: closeUdpPort(network.bed, careless.plan.number, 4001) }
      t.diagnostic(await untilNamed(site.name, false))
      assert.equal(await publisher.publish(site), undefined)
      await until('it serves the new version', deadlineMs, async () => {
        const { body } = await visitCareless(site.name)
        return body.equals(contentOf(site.name, site.confirmed, 'index.html')) || undefined
      })
    }
    t.diagnostic(await untilNamed(site.name, true))
  })

  test('a front that fails for one unchanged site of a hundred is found', async t => {
    const others = Array.from({ length: 100 }, (_, i) => ({ label: `other-${i}`, root: site.root! }))
    await network.chain.addNames(others)
    // Adding names ends the mining at intervals.
    await network.chain.startBlocks()
    await untilNamed('other-99', true)
    readVersion()
    {
      using _ = proxy({ pages: `if ($host = ${site.name}.${suffix}) { return 502; }` })
      t.diagnostic(await untilNamed(site.name, false))
      await untilNamed('other-99', true)
    }
    t.diagnostic(await untilNamed(site.name, true))
  })

  test('an edge withdraws from a site that it refuses as unpaid', async () => {
    await careless.start(['payments.prices=million-requests=1000', 'payments.credit=0'])
    await until('the edge refuses the site', deadlineMs, async () => {
      return (await visitCareless(site.name)).status === 402 || undefined
    })
    await untilNamed(site.name, false)
    await until(
      '`why` names the cause',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'not paid by the owner' || undefined,
    )
    assert.ok((await publisher.run(['account', 'show'])).includes(`${careless.plan.address} refuses mysite`))
  })

  test('and from all sites while it cannot check payments', async () => {
    await careless.endpoint.setState('over quota')
    await until(
      'it withdraws',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'behind the chain' || undefined,
    )
    await careless.endpoint.setState('working')
  })

  test('a restarting edge is not named before its port is open', async () => {
    const restarted = careless.start()
    await until(
      'it has left',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'not alive' || undefined,
    )
    const isNamed = async (): Promise<boolean> =>
      (await lookUp(network.operators[0]!.plan.address, `${site.name}.${suffix}`, 'A')).includes(
        careless.plan.address,
      )
    assert.ok(await poll({ withinMs: deadlineMs, pauseMs: 20 }, isNamed))
    assert.equal((await visitCareless(site.name)).status, 200)
    await restarted
  })

  test('`sites` has addresses although the profile lists no edges', async () => {
    const { url, addressesFile } = network.chain
    assert.match(await publisher.run(['sites', '--rpc', url, '--addresses', addressesFile]), /https:.*mysite/)
  })

  test('`publish` does not count an edge whose front is broken, and prints none of its own ports', async () => {
    using faults = new DisposableStack()
    await careless.start(['http.port=8080'])
    faults.defer(breakFront(network.bed, careless.plan.number, 80, network.folder))
    await until(
      'it is out',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'fails its probes' || undefined,
    )
    const files = [{ path: 'index.html', bytes: Buffer.from('last') }]
    const folder = await writeSite({ name: site.name, files }, network.folder)
    const output = await publisher.run(['publish', folder, site.name, '--yes', '--verbose'])
    assert.match(output, /live on 2 edges/)
    assert.doesNotMatch(output, /:8080/)
  })
})
