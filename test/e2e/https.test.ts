// HTTPS from every edge of a devnet with curl.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import type { Network, NetworkEdge } from '../../client/network/network-profile.ts'
import { type Ran, ran, until } from '../harness/processes.ts'
import { stubResolver } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { edgeView, publish } from './edge-view.ts'
import { shareDevnet } from './suite-devnet.ts'

const host = 'welcome.inxt'

describe('HTTPS', { skip: toolsMissing('curl') }, () => {
  const shared = shareDevnet('https')
  let network: Network
  let root: string
  before(() => {
    network = shared.network
    root = join(shared.data, 'authority', 'local-authority.pem')
  })

  const curl = (edge: NetworkEdge, name: string, ...words: string[]): Promise<Ran> => {
    const at = ['--cacert', root, '--resolve', `${name}:${edge.httpsPort}:${edge.address}`]
    return ran('curl', ['-sS', '--max-time', '120', ...at, ...words, `https://${name}:${edge.httpsPort}/`])
  }

  test('every edge serves HTTPS over both HTTP versions, whole, in ranges and compressed', async () => {
    const pages = new Set<string>()
    for (const edge of network.edges) {
      for (const version of ['1.1', '2']) {
        const whole = await curl(
          edge,
          host,
          `--http${version}`,
          '-w',
          '%{stderr}%{http_version} %{http_code}',
        )
        assert.equal(whole.stderr, `${version} 200`)
        pages.add(whole.stdout)
        const part = await curl(edge, host, `--http${version}`, '-r', '2-8', '-w', ' %{http_code}')
        assert.equal(part.stdout, 'doctype 206')
      }
      // A client that accepts only compressed responses waits until the file is compressed.
      const small = await curl(edge, host, '--compressed', '-H', 'Accept-Encoding: gzip, identity;q=0')
      assert.equal(small.code, 0, small.stderr)
      pages.add(small.stdout)
      const own = await curl(edge, edge.address, '-o', '/dev/null', '-w', '%{http_code}')
      assert.equal(own.code, 0, `by its address: ${own.stderr}`)
    }
    assert.equal(pages.size, 1, 'the same page from all')
  })

  test('publish prints the HTTPS address, which works', async () => {
    const folder = join(shared.folder, 'safe')
    await mkdir(folder)
    await writeFile(join(folder, 'index.html'), 'safely here')
    const { urls } = await publish(shared.data, folder, 'safe')
    const [edge] = network.edges as [NetworkEdge]
    assert.deepEqual(urls, [`http://safe.inxt:${edge.httpPort}/`, `https://safe.inxt:${edge.httpsPort}/`])
    assert.equal((await curl(edge, 'safe.inxt')).stdout, 'safely here')
  })

  test('a published root is a site of its own in DNS, HTTP and certificates', async () => {
    const byName = await curl(network.edges[0]!, host, '-D', '-', '-o', '/dev/null')
    const [, cid] = /^x-ipfs-path: \/ipfs\/(\w+)\//im.exec(byName.stdout)!
    const [own, strange] = [`${cid}.ipfs.inxt`, 'bafkqaaa.ipfs.inxt']
    const page = (await curl(network.edges[0]!, host)).stdout
    for (const edge of network.edges) {
      await until(`edge ${edge.number} knows the name`, 60_000, async () =>
        (await curl(edge, own)).stdout === page ? true : undefined,
      )
      const resolver = stubResolver([`${edge.address}:${edge.dnsPort}`])
      const addresses = await resolver.resolve4(own)
      assert.ok(addresses.every(address => network.edges.some(one => one.address === address)))
      await assert.rejects(resolver.resolve4(strange), { code: 'ENOTFOUND' })
      await assert.rejects(resolver.resolve4('ipfs.inxt'), { code: 'ENODATA' })
      assert.equal((await curl(edge, strange)).code, 35)
      // A browser that requests a root by path is redirected to the root's own origin.
      const at = `http://${edge.address}:${edge.httpPort}/ipfs/${cid}/`
      const { stdout } = await ran('curl', ['-sS', '-o', '/dev/null', '-w', '%{redirect_url}', at])
      assert.equal(stdout, `http://${own}:${edge.httpPort}/`)
    }
  })

  test('an unregistered name gets an alert, and no certificate is ordered', async () => {
    const [edge] = network.edges as [NetworkEdge]
    const before = (await edgeView(edge)).counts
    const { code, stderr } = await curl(edge, 'nobody.inxt')
    assert.equal(code, 35)
    assert.match(stderr, /unrecognized name/)
    const { counts } = await edgeView(edge)
    assert.ok(counts['http.tls.unrecognizedName']! > (before['http.tls.unrecognizedName'] ?? 0))
    for (const what of ['certificates.ordered', 'certificates.issued', 'http.tls.internalError'])
      assert.equal(counts[what], before[what], what)
  })
})
