// The guides to publishing, on a devnet: previews, earlier versions, build servers, projects, receipts,
// and two publishers at once.

import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { CheckResult } from '../../client/checks/check-result.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { type Publication, publishFolder } from '../../client/publish/publish.ts'
import type { SiteVersion } from '../../client/publish/version-history.ts'
import type { SiteStatistics } from '../../client/usage/site-statistics.ts'
import { inxtPath, outputOf, type Ran, until } from '../harness/processes.ts'
import { fetchSite, loadPage } from '../harness/visitor.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'
import { CommandPool } from './command-pool.ts'
import { shareDevnet } from './suite-devnet.ts'

describe('publishing', { skip: toolsMissing('curl') }, () => {
  const shared = shareDevnet('publishing')
  const pool = new CommandPool()
  after(() => pool[Symbol.asyncDispose]())
  let edges: readonly NetworkEdge[]

  before(async () => {
    edges = shared.network.edges
    await mkdir(join(shared.folder, 'bin'))
    const program = `#!/bin/sh\nexec '${process.execPath}' '${inxtPath}' "$@"\n`
    await writeFile(join(shared.folder, 'bin', 'inxt'), program, { mode: 0o755 })
    await write('one')
  })

  async function write(text: string, folder = 'mysite'): Promise<void> {
    await mkdir(join(shared.folder, folder), { recursive: true })
    await writeFile(join(shared.folder, folder, 'index.html'), text)
  }

  /** A line of a shell, in a folder with the site `mysite`, for a user without earlier settings. */
  function run(line: string): Promise<Ran> {
    const { folder } = shared
    const env = {
      PATH: `${folder}/bin:${process.env['PATH']}`,
      HOME: folder,
      INXT_NETWORK: shared.data,
      INXT_PASSPHRASE: 'correct horse battery',
      NO_COLOR: '1',
    }
    return pool.runLine(line, { cwd: folder, env })
  }

  async function succeed(line: string): Promise<string> {
    return outputOf(await run(line), line)
  }

  const json = async <T>(line: string): Promise<T> => JSON.parse(await succeed(`${line} --json`)) as T
  /** Every edge serves this text as the site's first page. */
  const serves = async (text: string, host = 'mysite.inxt'): Promise<void> => {
    const served = edges.map(async edge => (await fetchSite(edge, host, '/')).body.toString())
    assert.deepEqual(new Set(await Promise.all(served)), new Set([text]))
  }

  const manual = (section: string): Promise<string[]> => commandsIn('publishing/versions.md', section)

  test('a preview has an address of its own until it is promoted', async () => {
    await succeed('inxt publish mysite mysite')
    await write('two')
    const [preview, promote] = await manual('Preview')
    assert.match(await succeed(preview!), /inxt promote mysite/)
    const { url, cid } = await json<{ url: string; cid: string }>(preview!)
    const { host } = new URL(url)
    assert.equal(host, `${cid}.ipfs.inxt:${edges[0]!.httpPort}`)
    await serves('two', `${cid}.ipfs.inxt`)
    await serves('one')
    await succeed(promote!)
    await serves('two')
  })

  test('the owner sees what each edge served', async () => {
    const before = await json<SiteStatistics>('inxt stats mysite')
    await serves('two')
    await until('every edge reports the bytes of one page', 60_000, async () => {
      const after = await json<SiteStatistics>('inxt stats mysite')
      const served = after.edges.map(({ bytes }, i) => bytes - before.edges[i]!.bytes)
      return (after.missingEdges.length === 0 && served.every(bytes => bytes === 3)) || undefined
    })
    assert.match(await succeed('inxt stats mysite --days 1'), /day \(UTC\) +requests/)
  })

  test("a visitor at every edge counts once, and the edges' own checks do not count", async () => {
    await succeed('inxt publish mysite visited')
    const browser = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'
    for (const { address, httpPort: port } of edges)
      for (const [agent, referer] of [
        [browser, 'https://www.news.example/item?id=1'],
        [browser, 'https://www.visited.inxt/'],
        ['curl/8.5.0', 'https://spam.example/'],
      ])
        await loadPage({
          address,
          port,
          host: 'visited.inxt',
          path: '/',
          headers: { 'user-agent': agent!, referer: referer! },
        })
    const { days, referrers, notes } = await json<SiteStatistics>('inxt stats visited --days 2')
    const sum = (key: 'requests' | 'visitors' | 'pageViews' | 'botViews'): number =>
      days[0]![key] + days[1]![key]
    assert.equal(sum('requests'), 3 * edges.length)
    assert.deepEqual([sum('pageViews'), sum('botViews')], [2 * edges.length, edges.length])
    assert.equal(sum('visitors'), days.filter(({ pageViews }) => pageViews > 0).length)
    assert.deepEqual([referrers, notes], [[{ host: 'news.example', pageViews: edges.length }], []])
    assert.match(
      await succeed('inxt stats visited'),
      /visitors +page views +bots +referrers\n.* news\.example \d/,
    )
  })

  test('the log of all edges is exported', async () => {
    const lines = (await succeed('inxt logs visited --requests --export jsonl')).match(/^\{.*/gm)!
    const referred = lines
      .map(line => JSON.parse(line))
      .filter(line => line.referrer === 'https://www.news.example/item')
    assert.deepEqual(
      referred.map(({ edge }) => edge),
      edges.map(({ address }) => address),
    )
    const csv = await succeed('inxt logs visited --requests --export csv')
    assert.equal(csv.match(/\r\n/g)!.length, lines.length + 1)
  })

  test('the commands of the manual for earlier versions', async () => {
    await write('three')
    await succeed('inxt publish mysite mysite')
    for (const command of await manual('Earlier versions')) await succeed(command)
    const versions = await json<SiteVersion[]>('inxt history mysite')
    assert.deepEqual(Object.keys(versions[0]!), [
      'cid',
      'at',
      'block',
      'by',
      'byName',
      'isRollback',
      'url',
      'bytes',
    ])
    assert.ok(
      versions.every(
        ({ at, block }, i) => i === 0 || (at <= versions[i - 1]!.at && block < versions[i - 1]!.block),
      ),
    )
    assert.equal(versions[0]!.cid, versions[2]!.cid)
    await serves('two')
    await succeed(`inxt rollback mysite ${versions.at(-1)!.cid}`)
    await serves('one')
  })

  test('a deploy key publishes from a build server, until it is revoked', async () => {
    await write('four')
    for (const step of await stepsIn('open-networks/publishing.md', 'Deploy keys'))
      assertOutput(step, await succeed(step.command))
    await serves('four')

    await write('five')
    await succeed(`inxt network add ${shared.data} --name example`)
    await succeed(
      'INXT_NETWORK=example inxt publish ./mysite mysite --wallet mysite.deploy-key.json --yes --json',
    )
    await serves('five')

    await succeed('inxt key deploy revoke mysite --yes')
    const { code, stdout } = await run('inxt promote mysite --wallet mysite.deploy-key.json --json')
    assert.deepEqual([code, JSON.parse(stdout).error.code], [1, 'name/taken'])
  })

  test('an encrypted site stays encrypted on any machine, until its owner makes it public', async () => {
    await write('plans', 'team')
    const { root: plain } = await json<Publication>('inxt publish team team')
    await succeed('inxt publish --encrypt team team')
    await write('salaries', 'team')
    const { root: secret } = await json<Publication>('inxt publish --dry-run --make-public team team')
    const refuses = async (line: string, fault = 'publish/discloses'): Promise<void> => {
      const { code, stdout } = await run(`HOME=$PWD/other ${line} --json`)
      assert.deepEqual([code, JSON.parse(stdout).error?.code], [1, fault], line)
    }
    await refuses('inxt publish team team')
    await refuses('inxt publish --preview team team')
    await refuses('inxt publish --encrypt team team', 'publish/locks-out')
    await succeed('HOME=$PWD/other inxt publish --encrypt --new-key --dry-run team team')
    await succeed('inxt publish --encrypt --dry-run team team')
    await refuses(`inxt promote team ${plain}`)
    await refuses(`inxt name set team --content ${plain}`)
    const library = publishFolder({
      network: shared.network,
      folder: join(shared.folder, 'team'),
      name: 'team',
    })
    await assert.rejects(library, { code: 'publish/discloses' })
    await succeed('inxt unpublish team --yes')
    await refuses('inxt publish team team')
    for (const edge of edges)
      assert.equal((await fetchSite(edge, edge.address, `/ipfs/${secret}?format=raw`)).status, 404)
    await succeed('inxt publish --make-public team team')
    await serves('salaries', 'team.inxt')
  })

  test('a provider’s key reaches no profile for others, no message and no world-readable file', async () => {
    const key = '5f1c9a7e3b2d4c60a8e19d7b6f403c25'
    const rpc = `'${shared.network.rpc}/?key=${key}'`
    const lines = [
      `inxt network show --rpc ${rpc} > shared.json`,
      `inxt network add shared.json --name keyed --rpc ${rpc}`,
      'inxt network list',
      'inxt status --network keyed',
      'inxt status --network keyed --json',
      'inxt dashboard --network keyed --export exported',
      `! inxt history mysite --rcp=${rpc}`,
      `! inxt history mysite --rpc ${key}`,
      `inxt edge init keyed-edge --network keyed --address 127.0.0.1 --https-port 0; test -f keyed-edge/edge.json`,
    ]
    const { code, stdout, stderr } = await run(lines.join(' && '))
    assert.equal(code, 0, stdout + stderr)
    assert.ok(!(stdout + stderr).includes(key), stdout + stderr)
    const found = await succeed(
      `grep -rl ${key} shared.json exported keyed-edge .config | xargs stat -c '%a %n'`,
    )
    assert.match(found, /^6[04]0 keyed-edge\/edge.json\n600 .config\/inxt\/networks\/keyed.json\n$/)
    assert.match(
      (await run('inxt history mysite --network shared.json')).stderr,
      /names no Ethereum endpoint/,
    )
  })

  test('a project is recognised, built and published without arguments', async () => {
    await mkdir(join(shared.folder, 'project'))
    const packageJson = JSON.stringify({ scripts: { build: 'mkdir dist && echo built > dist/index.html' } })
    await writeFile(join(shared.folder, 'project', 'package.json'), packageJson)
    await writeFile(join(shared.folder, 'project', 'vite.config.js'), '')
    for (const command of await commandsIn('publishing.md', 'Describe a project once'))
      await succeed(`cd project && ${command}`)
    await serves('built\n')
  })

  test('who publishes while somebody else does gets an error, and all edges serve the other version', async () => {
    await write('left', 'left')
    await write('right', 'right')
    const request = { folder: join(shared.folder, 'left'), name: 'mysite', network: shared.network }
    const onStored = async (): Promise<void> => void (await succeed('inxt publish right mysite'))
    await assert.rejects(publishFolder({ ...request, onStored }), { code: 'publish/conflict' })
    await serves('right')
  })

  test('each live edge signs a receipt, one that is down is named, and the site ends', async t => {
    const [{ pid, address }] = edges as [NetworkEdge]
    process.kill(pid, 'SIGSTOP')
    t.after(() => process.kill(pid, 'SIGCONT'))
    await write('six')
    // On a busy machine, another edge may sign too late.
    const published = await until('every live edge signs', 240_000, async () => {
      const published = await json<Publication & { receiptFile: string }>('inxt publish mysite mysite')
      assert.ok(published.withoutReceipt.includes(address))
      return published.receipts.length === edges.length - 1 ? published : undefined
    })
    const verify = `inxt receipt verify ${published.receiptFile} --json`
    const checked = JSON.parse(await succeed(verify)) as { problem: string | null }[]
    assert.deepEqual(
      checked.map(({ problem }) => problem),
      [null, null, null, null],
    )

    const [doctor, unpublish] = await commandsIn('publishing.md', 'Check or remove a site')
    const checks = await json<{ checks: CheckResult[] }>(doctor!)
    const states = checks.checks.map(({ name, state }) => `${name} ${state}`)
    assert.deepEqual(states.slice(0, 4), ['name ok', 'version warning', 'storage ok', 'edges warning'])
    assert.deepEqual(states.slice(-2), ['page ok', 'changes ok'])
    await succeed(unpublish!)
    assert.equal((await json<SiteVersion[]>('inxt history mysite'))[0]!.cid, null)

    const text = await readFile(published.receiptFile, 'utf8')
    await writeFile(published.receiptFile, text.replace('"storesAll": true', '"storesAll": false'))
    const { code, stdout } = await run(verify)
    assert.deepEqual([code, /signature is not that of the edge/.test(stdout)], [1, true])
  })
})
