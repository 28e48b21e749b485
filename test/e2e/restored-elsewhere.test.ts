// The zones and DNS keys of a private network that is restored at a new address, after the loss of both its servers.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { resumePrivateEdge } from '../harness/launcher.ts'
import { outputOf } from '../harness/processes.ts'
import { startTeamNetwork, type TeamNetwork, withCommandPool } from './team-network.ts'

const stack = new AsyncDisposableStack()
let network: TeamNetwork

const onServer = async (data: string, line: string): Promise<string> =>
  outputOf(await network.run('server', `${line} --data ${data}`), line)

before(async () => {
  network = await startTeamNetwork(2, stack)
})
after(() => stack.disposeAsync())

test("a zone file that a domain's log names can be read back at once", async () => {
  const { folder, invitation } = network
  const pooled = withCommandPool(network, stack)
  const run = (line: string) => pooled.json('ada', line)
  await run(`network join ${invitation} --as ada`)
  const records = '@ 60 SOA a.ns.cdn.test. hostmaster 1 60 60 60 60\n@ 60 NS a.ns.cdn.test.\n'
  await mkdir(join(folder, 'site'))
  await writeFile(join(folder, 'site', 'index.html'), 'shop')
  await writeFile(join(folder, 'shop.zone'), records)
  await run('publish site shop --yes')
  await run('domain claim shop.test shop --yes')
  await run('domain dns set shop.test note TXT first')
  // Each edge is right the first time that it is asked.
  for (const text of ['second', 'third', 'fourth', 'fifth', 'sixth']) {
    await writeFile(join(folder, 'shop.zone'), `${records}note 60 TXT ${text}\n`)
    await run('domain zone publish shop.zone shop --zone shop.test --keys keys --replace-records')
  }
})

test('the restored server keeps the DNS keys of the lost one that it removes', async () => {
  const [lost, saved] = [network.edges[0]!, network.edges[1]!]
  await onServer(lost.data, 'domain add example.com --unsigned --yes')
  await onServer(lost.data, 'key dns add example.com certbot --out certbot.key')
  await onServer(saved.data, 'edge backup saved.tar.gz')
  for (const edge of network.edges) await network.kill(edge)

  const [data, address] = [join(network.folder, 'restored'), saved.address.replace(/\d+$/, '3')]
  const place = `--address ${address} --listen ${address}`
  await onServer(data, `edge restore saved.tar.gz ${place} --original-is-gone --no-start`)
  stack.use(await resumePrivateEdge(data, { home: join(network.folder, 'server') }))
  const config = `--config ${join(data, 'edge.json')}`
  await onServer(data, `network take-over --without ${lost.address} ${config}`)
  await onServer(data, `network remove ${lost.address} --keep-keys --yes ${config}`)
  assert.match(await onServer(data, 'key list'), /dns:example\.com\/certbot/)
})
