// An owner's zone, from a master file to validated answers of every edge: signed, published, changed and damaged; and a
// zone that the server signs itself.

import assert from 'node:assert/strict'
import { cp, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { type Devnet, startDevnet, startInxt } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { inxt, outputOf, projectRoot, type Started, until } from '../harness/processes.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { sendCommand } from './cache-load.ts'
import { startCommandProcess } from './command-process.ts'
import { delvAt, digAt, edgeView, publish } from './edge-view.ts'
import { digShort } from './tools.ts'

const witnesses = ['dig', 'delv'] as const
const zoneText = (address: string): string => `$TTL 300
@ SOA ns.example.net. hostmaster 1 7200 3600 1209600 300
  NS ns.example.net.
  MX 10 mail
  CAA 0 issue "ca.example.net"
mail A ${address}
*.wild TXT "anything"
`

type SendCommand = (...words: [string, ...string[]]) => Promise<unknown>

interface Published {
  readonly done: boolean
  readonly serial: number
  readonly root: string
  readonly holders: readonly string[]
  readonly edges: readonly { readonly address: string }[]
  readonly ds: readonly string[]
}

describe('an owner’s zone', { skip: toolsMissing(...witnesses) }, () => {
  let place: Place
  let devnet: Devnet
  let data: string
  let file: string
  let content: string
  let first: Published
  /** What two tests, some seconds apart, need of the edges that the zone of a site admits. */
  let admitted: { former: NetworkEdge; next: NetworkEdge; send: SendCommand } | undefined

  const { run, stop: stopCommands } = startCommandProcess()

  const zone = async (...words: string[]): Promise<Published> => {
    const keys = join(place.folder, 'keys')
    return JSON.parse(
      outputOf(await run(['domain', 'zone', ...words, '--data', data, '--keys', keys, '--json'])),
    ) as Published
  }
  const serials = async (): Promise<string[]> => {
    const { edges } = await devnet.network()
    const found = edges.map(({ address, dnsPort }) => digShort(address, dnsPort, 'mysite.inxt', 'SOA'))
    return (await Promise.all(found)).map(([line]) => line!.split(' ')[2]!)
  }
  const point = async (root: string): Promise<void> => {
    const { code, stderr } = await run(['name', 'set', 'mysite', '--zone', root, '--data', data, '--yes'])
    assert.equal(code, 0, stderr)
  }

  before(async () => {
    place = await reservePlace()
    data = join(place.folder, '.inxt')
    file = join(place.folder, 'mysite.zone')
    await writeFile(file, zoneText('192.0.2.25'))
    devnet = await startDevnet(place)
    content = (await publish(data, join(projectRoot, 'examples', 'sites', 'welcome'), 'mysite', run)).root
    first = await zone('publish', file, 'mysite')
  })
  after(async () => {
    stopCommands()
    await devnet?.stop()
    await place?.remove()
  })

  test('every edge serves the zone, at least two hold it, and the DS is printed', async () => {
    assert.equal(first.edges.length, 3)
    assert(first.holders.length >= 2)
    assert.match(first.ds[0]!, /^mysite\.inxt\. IN DS \d+ 13 2 [0-9A-F]{64}$/)
    assert.deepEqual(new Set(await serials()), new Set([`${first.serial}`]))
  })

  test('delv validates the addresses of the site, other records, a wildcard and missing names', async () => {
    const { edges } = await devnet.network()
    const anchor = join(place.folder, 'anchor')
    const all = new Set(edges.map(({ address }) => address))
    for (const edge of edges) {
      const delv = await delvAt(edge, 'mysite.inxt', anchor)
      // An edge may be suspected for a moment.
      await until(`${edge.address} names three edges`, 60_000, async () => {
        const places = await delv('mysite.inxt', 'A')
        assert.match(places, /; fully validated/)
        const named = [...places.matchAll(/IN\s+A\s+(\S+)/g)].map(([, address]) => address!)
        return (named.length === 3 && named.every(address => all.has(address))) || undefined
      })
      assert.match(await delv('mail.mysite.inxt', 'A'), /; fully validated[\s\S]*192\.0\.2\.25/)
      assert.match(await delv('x.wild.mysite.inxt', 'TXT'), /; fully validated/)
      assert.match(await delv('nothing.mysite.inxt', 'A'), /negative response, fully validated/)
      assert.match(await delv('mysite.inxt', 'AAAA'), /negative response, fully validated/)
      const https = await delv('mysite.inxt', 'HTTPS')
      assert.match(https, /; fully validated[\s\S]*HTTPS\s+1 \. alpn="h2,http\/1\.1" port=\d+\n/)
      const link = await delv('_dnslink.mysite.inxt', 'TXT')
      assert(link.includes(`"dnslink=/ipfs/${content}"`) && /; fully validated/.test(link), link)
      assert.match(await delv('mysite.inxt', 'CAA'), /; fully validated[\s\S]*0 issue "ca\.example\.net"/)
    }
  })

  test('for an unregistered name nothing is signed, and no key is made', async () => {
    const unheld = join(place.folder, 'unheld.zone')
    const keys = join(place.folder, 'unheld-keys')
    await writeFile(unheld, zoneText('192.0.2.40'))
    const { code, stderr } = await run([
      'domain',
      'zone',
      'publish',
      unheld,
      'unheld',
      '--data',
      data,
      '--keys',
      keys,
    ])
    assert.notEqual(code, 0)
    assert.match(stderr, /the name unheld is not registered/)
    const left = await readdir(place.folder)
    assert.deepEqual(
      left.filter(file => file.startsWith('unheld')),
      ['unheld.zone'],
    )
  })

  test('keep does nothing without a change, publishes a change, and the old serial disappears everywhere', async () => {
    assert.equal((await zone('keep', file, 'mysite')).done, false)
    await writeFile(file, zoneText('192.0.2.26'))
    const second = await zone('keep', file, 'mysite')
    assert.equal(second.serial, first.serial + 1)
    assert.deepEqual(new Set(await serials()), new Set([`${second.serial}`]))
    for (const { address, dnsPort } of (await devnet.network()).edges)
      assert.deepEqual(await digShort(address, dnsPort, 'mail.mysite.inxt', 'A'), ['192.0.2.26'])
  })

  test('an edge that missed a version serves the old one until it has the new one', async () => {
    const { edges } = await devnet.network()
    const late = edges[2]!
    const [old] = await serials()
    process.kill(late.pid, 'SIGSTOP')
    try {
      await writeFile(file, zoneText('192.0.2.27'))
      assert.equal((await zone('keep', file, 'mysite')).edges.length, 2)
    } finally {
      process.kill(late.pid, 'SIGCONT')
    }
    const now = `${Number(old) + 1}`
    await until('the late edge has the new version', 60_000, async () => {
      const all = await serials()
      assert(
        all.every((serial, i) => serial === now || (i === 2 && serial === old)),
        all.join(),
      )
      return all[2] === now ? true : undefined
    })
  })

  test('a devnet starts again if the name of its own site has a zone', async () => {
    const own = join(place.folder, 'welcome.zone')
    await writeFile(own, zoneText('192.0.2.30'))
    const { serial } = await zone('publish', own, 'welcome')
    assert.equal(await devnet.stop(), 0)
    devnet = await startDevnet(place)
    const { edges } = await devnet.network()
    for (const { address, dnsPort } of edges) {
      const [soa] = await until(`${address} has validated the zone again`, 60_000, async () => {
        const found = await digShort(address, dnsPort, 'welcome.inxt', 'SOA')
        return found.length > 0 ? found : undefined
      })
      assert.equal(soa!.split(' ')[2], `${serial}`)
      await until(`${address} answers from the zone`, 60_000, async () => {
        const mail = await digShort(address, dnsPort, 'mail.welcome.inxt', 'A')
        return mail[0] === '192.0.2.30' || undefined
      })
    }
    await until('all edges serve the same version of the other zone', 60_000, async () => {
      return new Set(await serials()).size === 1 || undefined
    })
  })

  test('values follow the edges that the zone admits', async () => {
    const { edges } = await devnet.network()
    const [former, , next] = edges as [NetworkEdge, NetworkEdge, NetworkEdge]
    /** Returns a function that sends Redis commands to the only edge that the zone names. */
    const admit = async ({ address }: NetworkEdge): Promise<SendCommand> => {
      const own = join(place.folder, 'welcome.zone')
      await writeFile(own, `${zoneText('192.0.2.30')}@ A ${address}\n`)
      await zone('publish', own, 'welcome', '--no-places')
      const { stdout } = await run(['redis', 'welcome', '--data', data, '--json'])
      const url = (JSON.parse(stdout) as { urls: string[] }).urls.find(one => one.includes(`@${address}:`))
      return (...words) => sendCommand(url!, ...words)
    }
    const atFormer = await admit(former)
    await until('the edge stores a value', 60_000, async () => {
      return (await atFormer('SET', 'key', 'kept')) === 'OK' || undefined
    })
    const atNext = await admit(next)
    await until(
      'the next edge has it',
      60_000,
      async () => (await atNext('GET', 'key')) === 'kept' || undefined,
    )
    admitted = { former, next, send: atNext }
  })

  test('a site can be published again if its name has a zone, which keep reports', async () => {
    const site = join(place.folder, 'site')
    await cp(join(projectRoot, 'examples', 'sites', 'welcome'), site, { recursive: true })
    await writeFile(join(site, 'new.txt'), 'new')
    const { edges, root } = await publish(data, site, 'mysite', run)
    assert.equal(edges.length, 3)
    await zone('keep', file, 'mysite')
    for (const { address, dnsPort } of (await devnet.network()).edges)
      assert.deepEqual(await digShort(address, dnsPort, '_dnslink.mysite.inxt', 'TXT'), [
        `"dnslink=/ipfs/${root}"`,
      ])
  })

  test('older, forged and invalid zones are refused, and the current zone stays', async () => {
    const before = await serials()
    const refused = async (root: string, count: string): Promise<void> => {
      const { edges } = await devnet.network()
      const counted = async (): Promise<number[]> =>
        Promise.all(edges.map(async edge => (await edgeView(edge)).counts[count] ?? 0))
      const had = await counted()
      await point(root)
      await until(`every edge counts ${count}`, 60_000, async () =>
        (await counted()).every((now, i) => now > had[i]!) ? true : undefined,
      )
      assert.deepEqual(await serials(), before, count)
    }
    await refused(first.root, 'zones.refused.older')
    const folder = join(place.folder, 'forged')
    await cp(join(projectRoot, 'examples', 'sites', 'welcome'), folder, { recursive: true })
    const signed = await readFile(`${file}.signed`, 'latin1')
    await writeFile(join(folder, 'zone'), signed.replace('192.0.2.27', '192.0.2.66'), 'latin1')
    await refused((await publish(data, folder, 'forged', run)).root, 'zones.refused.broken')
    const site = join(projectRoot, 'examples', 'sites', 'welcome')
    await refused((await publish(data, site, 'plain', run)).root, 'zones.refused.broken')
    const { stdout } = await digAt((await devnet.network()).edges[0]!, 'mail.mysite.inxt', 'A')
    assert.match(stdout, /192\.0\.2\.27/)
  })

  test('the edge that the zone admits now has copied all values', async () => {
    const { former, next, send } = admitted!
    const { edges } = await devnet.network()
    const folder = `edge-${edges.findIndex(({ address }) => address === next.address) + 1}`
    await until('no value is missing', 60_000, async () => {
      const { sites } = JSON.parse(await readFile(join(data, folder, 'former-homes.json'), 'utf8'))
      return sites.length === 0 || undefined
    })
    process.kill(former.pid, 'SIGSTOP')
    try {
      assert.equal(await send('GET', 'key'), 'kept')
    } finally {
      process.kill(former.pid, 'SIGCONT')
    }
  })

  test('keep repairs the chain, and a name without a zone is served by the registry again', async () => {
    assert.equal((await zone('keep', file, 'mysite')).done, true)
    await point('none')
    const { edges } = await devnet.network()
    await until('no edge serves the zone', 60_000, async () => {
      const mx = await Promise.all(edges.map(edge => digAt(edge, 'mail.mysite.inxt', 'A')))
      return mx.every(({ stdout }) => /NXDOMAIN/.test(stdout)) ? true : undefined
    })
  })
})

describe('a zone file that is signed while it is queried', { skip: toolsMissing(...witnesses) }, () => {
  for (const algorithm of ['p256', 'ed25519']) {
    test(`delv validates existing and missing names with ${algorithm}`, async () => {
      const folder = await mkdtemp(join(tmpdir(), 'inxt-online-'))
      const keys = ['--zone', 'example.com', '--keys', join(folder, 'keys')]
      const file = join(folder, 'zone')
      let server: Started | undefined
      try {
        await writeFile(file, zoneText('192.0.2.25'))
        await inxt(['domain', 'zone', 'keys', '--make', '--algorithm', algorithm, ...keys])
        const words = ['serve', 'dns', `example.com=${file}`, '--dns', '127.0.0.1:0']
        server = startInxt([...words, '--sign-online', join(folder, 'keys')])
        const port = Number((await server.printed(/ready: DNS 127\.0\.0\.1:(\d+)\D/))[1])
        const request = await delvAt(
          { address: '127.0.0.1', dnsPort: port },
          'example.com',
          join(folder, 'anchor'),
        )
        assert.match(await request('mail.example.com', 'A'), /; fully validated[\s\S]*192\.0\.2\.25/)
        assert.match(await request('x.wild.example.com', 'TXT'), /; fully validated/)
        assert.match(await request('example.com', 'DNSKEY'), /; fully validated/)
        for (const name of ['nothing.example.com', 'mail.example.com', 'wild.example.com'])
          assert.match(await request(name, 'AAAA'), /negative response, fully validated/)
      } finally {
        server?.child.kill('SIGKILL')
        await removeFolder(folder)
      }
    })
  }
})
