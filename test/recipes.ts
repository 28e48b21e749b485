// `npm run test:long -- recipes`: runs the commands of docs/publishing/recipes.md word for word, and checks what
// visitors get. The private network has two edges and Pebble as its authority, in a network namespace without a route
// out.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { SiteRules } from '../client/rules/site-rules.ts'
import { DomainLab, delegationIn, privateRoot, resolverAddress } from './e2e/domain-lab.ts'
import { authorityAddress, authorityResolver, startHttps } from './e2e/https-lab.ts'
import { invitationFor } from './harness/launcher.ts'
import { projectRoot, type Started, until } from './harness/processes.ts'
import { assertOutput, blocksIn } from './manual/examples.ts'
import { searchPath } from './tools.ts'

process.env['PATH'] = searchPath

const read = (path: string): string => readFileSync(join(projectRoot, path), 'utf8')
const page = 'publishing/recipes.md'

/** Recipes that need further programs, with the suite that has them and words from the title of its test. */
const testedElsewhere = {
  'Reach a server at home': ['test/sign-in.ts', 'a server behind a router'],
  'Offer HTTP/3': ['test/applications/main.ts', 'HTTP/3 is offered'],
  // The test covers forward auth, but with oauth2-proxy in place of Anubis.
  'Challenge bots': ['test/sign-in.ts', 'through oauth2-proxy'],
  'Block scanners automatically': ['test/crowdsec.ts', 'CrowdSec bans attackers'],
  "Follow a router's address": ['test/domain-tools.ts', 'ddclient'],
} as const

const edges = ['46.1.1.1', '47.1.1.1'] as const
const servers = ['192.0.2.10', '192.0.2.11'] as const
const [owner, pest, listed, german] = ['198.51.100.1', '198.51.100.7', '203.0.113.9', '53.1.1.1']
const origin = `let count = 0
const answer = ({ url, headers, socket }, response) =>
  url === '/broken' ? socket.destroy() : response.end([headers.host, socket.localAddress, ++count].join(' '))
http.createServer(answer).listen(80, process.argv[1])`

describe('the recipes', () => {
  const stack = new AsyncDisposableStack()
  const running = new Map<string, ChildProcess>()
  const covered = new Set(Object.keys(testedElsewhere))
  let lab: DomainLab
  let suffixRecords: string

  async function startOrigin(address: string): Promise<void> {
    running.set(address, await lab.namespace.start(address, process.execPath, ['-e', origin, address]))
    await until(`${address} answers`, 30_000, () => lab.type(`curl -sS --noproxy '*' http://${address}/`))
  }

  async function kill(address: string): Promise<void> {
    running.get(address)!.kill('SIGKILL')
    await once(running.get(address)!, 'exit')
  }

  async function startEdge(index: number, command: string): Promise<Started> {
    const edge = stack.use(await lab.setUpEdge(command, index, edges[index]!, '192.0.2.0/24'))
    running.set(edges[index]!, edge.child)
    return edge
  }

  /** Returns the response of each edge, with its head. */
  function visit(url: string, options = '', at: readonly string[] = edges): Promise<string[]> {
    const { href } = new URL(url, 'https://example.com')
    const curl = `curl -sSi --cacert roots.pem -m 30 --noproxy '*' --interface ${owner} ${options} '${href}'`
    return Promise.all(at.map(edge => lab.type(`${curl} --connect-to ::${edge}:`)))
  }

  async function gets(wanted: number | RegExp, ...request: Parameters<typeof visit>): Promise<true> {
    for (const response of await visit(...request))
      assert.match(response, typeof wanted === 'number' ? new RegExp(`^HTTP/\\S+ ${wanted}`) : wanted)
    return true
  }

  const soonGets = (...words: Parameters<typeof gets>) => until(words[1], 90_000, () => gets(...words))

  async function refuses(line: string, error: RegExp): Promise<void> {
    const { code, stdout, stderr } = await lab.try(line)
    assert.notEqual(code, 0, stdout)
    assert.match(stderr, error)
  }

  /** Prepares a recipe; each call of `type` runs its next block, and compares the output. */
  function recipe(
    title: string,
    check: (type: (input?: string) => Promise<string>) => Promise<unknown>,
  ): void {
    covered.add(title)
    test(title, async () => {
      const blocks = await blocksIn(page, title)
      await check(async (input = '') => {
        let output = ''
        for (const step of blocks.shift()!) {
          output = await lab.type(`echo '${input}' | ${step.command}`)
          assertOutput(step, output)
        }
        return output
      })
      assert.deepEqual(blocks, [])
    })
  }

  before(async () => {
    lab = await DomainLab.withoutEdges(stack, '', [
      ...edges,
      ...servers,
      owner,
      pest,
      listed,
      german,
      authorityAddress,
      authorityResolver,
    ])
    const { folder } = lab.namespace
    Object.assign(process.env, {
      HOME: folder,
      XDG_CONFIG_HOME: folder,
      XDG_CACHE_HOME: folder,
      NODE_EXTRA_CA_CERTS: join(folder, 'roots.pem'),
    })
    await lab.setParent('')
    for (const address of [resolverAddress, authorityResolver]) await lab.startResolver(address)
    await startHttps(lab.namespace)
    for (const address of servers) await startOrigin(address)
    const founder = await startEdge(
      0,
      `network create --domain cdn.provider.com --authority https://${authorityAddress}:14000/dir`,
    )
    await startEdge(1, `edge join ${await invitationFor('edge', founder)}`)
    await lab.type(`inxt network join ${await invitationFor('administrator', founder)} --as admin`)
    suffixRecords = (await lab.type('inxt network delegation')).match(/\S+\. .*\b(NS|A) +\S+\n/g)!.join('')
    await lab.setParent(suffixRecords)
  })
  after(() => stack.disposeAsync())

  recipe('Put HTTPS before a server', async type => {
    await type()
    await lab.setParent(
      suffixRecords + delegationIn(await lab.type('inxt domain claim example.com mysite --yes')),
    )
    await soonGets(/example.com 192.0.2.10/, '/')
  })

  recipe('Fail over to a second server', async type => {
    await type()
    await kill(servers[0])
    await gets(/example.com 192.0.2.11/, '/').finally(() => startOrigin(servers[0]))
  })

  recipe('Cache pages, and purge them', async type => {
    const bodies = async () => (await visit('/news/a')).map(text => text.split('\r\n\r\n')[1])
    await type()
    const first = await bodies()
    assert.deepEqual(await bodies(), first)
    await type()
    for (const body of await bodies()) assert.ok(!first.includes(body), body)
  })

  recipe('Add response headers', async type => {
    await type()
    await gets(/^x-frame-options: DENY/im, '/')
  })

  recipe('Redirect www', async type => {
    await type()
    await soonGets(/ 301.*^location: https:\/\/example.com\/a\?b\r/ims, 'https://www.example.com/a?b')
    await gets(200, '/a?b')
  })

  recipe('Block addresses', async type => {
    const many = Array.from({ length: 10_000 }, (_, i) => `100.100.${i >> 7}.${2 * (i & 127)}\n`)
    await lab.namespace.file('blocked.txt', `# scanners\n${many.join('')}203.0.113.0/24 ; a network\n`)
    await type()
    for (const address of [pest, listed]) await gets(403, '/', `--interface ${address}`)
    await gets(200, '/')
  })

  recipe('Block a country', async type => {
    await gets(200, '/', `--interface ${german}`)
    assert.match(await type(), /Countries are from the database of 20.*DB-IP/)
    await gets(403, '/', `--interface ${german}`)
    assert.match(
      (await lab.try(`inxt doctor mysite --roots ${privateRoot}`)).stdout,
      /countries.*database of 20/,
    )
    await gets(200, '/')
  })

  recipe('Block an AI crawler', async type => {
    await type()
    await gets(403, '/', "-A 'Mozilla/5.0 (compatible; GPTBot/1.2)'")
    await gets(200, '/', '-A Mozilla/5.0')
  })

  recipe('Limit attempts to log in', async type => {
    await type()
    for (const status of [200, 200, 200, 200, 200, 429]) await gets(status, '/login', '-d guess')
    await gets(200, '/login')
  })

  recipe('Ask for a password', async type => {
    await type('staff:sesame')
    await gets(401, '/staff/pay', '-u staff:guess')
    await gets(200, '/staff/pay', '-u staff:sesame')
    await gets(308, 'http://example.com/staff/pay')
    await lab.type('inxt rollback mysite')
    await gets(401, '/staff/pay')
    await lab.type("echo other | inxt rule add mysite password --path '/staff/*'")
    await soonGets(401, '/staff/pay', '-u staff:sesame')
    await gets(200, '/staff/pay', '-u staff:other')
  })

  recipe('Show a maintenance page', async type => {
    await lab.namespace.file('soon.html', '<p>Back soon')
    await type()
    await gets(/ 503.*Back soon/s, '/', `--interface ${servers[1]}`)
    await gets(200, '/')
    assert.match(await lab.type('inxt publish mysite mysite'), /a rule shows the maintenance page/)
    assert.match((await lab.try(`inxt doctor mysite --roots ${privateRoot}`)).stdout, /is in maintenance/)
    await type()
    await gets(200, '/', `--interface ${servers[1]}`)
  })

  recipe('See who causes load', async type => {
    await gets(200, '/search?[1-100]', '-A Greedy/1.0')
    assert.match(await type(), /200 +Greedy.*\n +inxt rule add mysite limit .* Greedy/)
  })

  recipe('Find out why a request failed', async type => {
    await gets(502, '/broken')
    assert.match(await type(), /502.*\/broken.*origin/s)
  })

  recipe('Serve wildcard hosts', async type => {
    await type()
    await soonGets(/one.apps.example.com 192.0.2.1/, 'https://one.apps.example.com/')
  })

  recipe('Undo a DNS change', async type => {
    await type()
    for (const edge of edges) await lab.answered(edge, 'one.apps.example.com A', /NXDOMAIN/)
  })

  test('every recipe has a test', () => {
    assert.deepEqual(new Set(read(`docs/${page}`).match(/(?<=^### ).*/gm)), covered)
    for (const [file, words] of Object.values(testedElsewhere))
      assert.match(read(file), new RegExp(`test\\(\\s*'.*${words}`))
  })

  test('a rule expires, and stays in the history', async () => {
    await lab.type('inxt rule add mysite block --path /brief --expires 15s')
    await gets(403, '/brief')
    await soonGets(200, '/brief')
    assert.match(
      await lab.type('inxt network history mysite'),
      /admin +added rule \w+ of mysite \(block: path \/brief, until/,
    )
  })

  test('a repeated import stops before a host loses its rules', async () => {
    const importing = (server: string): string =>
      `echo 'shop.example.com. 1 IN A ${server} ; cf_tags=cf-proxied:true' >export.txt\n` +
      'inxt domain import example.com export.txt --proxied origin-http --unsigned --yes'
    const [, site] = /the new site (\S+)/.exec(await lab.type(importing(servers[0])))!
    await lab.type(`inxt rule add ${site} block --path '/admin/*'`)
    await lab.type(importing(servers[0]))
    await refuses(importing(servers[1]), /shop.example.com would leave .*\nblock: path \/admin/)
    await soonGets(403, 'http://shop.example.com/admin/')
    await lab.type(`${importing(servers[1])} --weaken-protection`)
    await soonGets(/192.0.2.11/, 'http://shop.example.com/admin/', '-L')
  })

  test('a rule that a dead edge lacks is no success, and a second attempt adds no second rule', async () => {
    await kill(edges[1])
    for (const _ of [1, 2])
      await refuses('inxt rule add mysite block --path /late', /only 1 of 2 edges confirmed .*\n47.1.1.1: /)
    await gets(403, '/late', '', [edges[0]])
    const { code, stdout } = await lab.try('inxt rule list mysite --json')
    assert.equal(code, 2)
    const { rules, unanswered }: SiteRules = JSON.parse(stdout)
    assert.deepEqual([rules.filter(({ when }) => when === 'path /late').length, unanswered], [1, [edges[1]]])
  })
})
