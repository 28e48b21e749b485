// What the publishing commands print and ask on a private network of two edges, and that their advice works.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { findEdges } from '../../client/io/find-network.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import type { DescribedVersion } from '../../client/publish/version-history.ts'
import { messageLengthMax } from '../../registry-contract/signed/noted-versions.ts'
import { inxtPath, outputOf, type Ran, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { CommandPool } from './command-pool.ts'
import { startTeamNetwork, type TeamNetwork } from './team-network.ts'

describe('the output of publishing', { skip: toolsMissing('curl') }, () => {
  const stack = new AsyncDisposableStack()
  const commands = stack.use(new CommandPool())
  let network: TeamNetwork

  before(async () => {
    network = await startTeamNetwork(2, stack)
    await mkdir(join(network.folder, 'site'))
    await succeed(`network join ${network.invitation} --as ada`)
  })
  after(() => stack.disposeAsync())

  /** With an answer, the command runs at a terminal. */
  function run(args: string, answer?: 'y' | 'n'): Promise<Ran> {
    const command = `'${process.execPath}' '${inxtPath}' ${args}`
    const line = answer === undefined ? `inxt ${args}` : `echo ${answer} | script -qec "${command}" /dev/null`
    const env = { PATH: process.env['PATH'], HOME: join(network.folder, 'ada'), NO_COLOR: '1' }
    return commands.runLine(line, { cwd: network.folder, env })
  }

  const succeed = async (args: string, answer?: 'y'): Promise<string> =>
    outputOf(await run(args, answer), args)
  const write = (text: string): Promise<void> => writeFile(join(network.folder, 'site', 'index.html'), text)
  const runAdvice = (output: string): Promise<string> =>
    succeed(/(?:Undo|Go live) +inxt (.*)/.exec(output)![1]!)

  async function publish(text: string, options = ''): Promise<string> {
    await write(text)
    return succeed(`publish site shop ${options}`)
  }

  async function page(): Promise<string> {
    const { address, httpPort } = network.edges[0]!
    return (await ran('curl', ['-sH', 'Host: shop.cdn.test', `http://${address}:${httpPort}`])).stdout
  }

  test('four lines, whose undo also works for a version that was live before', async () => {
    assert.match(await publish('one'), /1 file added.*Undo +inxt unpublish shop --if-live \w{8}\n$/s)
    assert.match(
      await publish('two'),
      /^ +✔ Published shop .*: 1 file changed \(index.html\)\n +Live +\S+\/shop\.\S+\n +Version +http\S+\n +Undo .*\n$/,
    )
    assert.match(await runAdvice(await publish('one')), /Rolled shop back to .*: 1 file changed/)
    assert.equal(await page(), 'two')
    assert.match(await publish('two'), /No file changed.*\n +Live .*\n +Version .*\n$/)
    assert.match(await publish('two', '--verbose'), /live on 2 edges, with 2 signed receipts\n +CID +baf/)
  })

  test('a late undo asks before it passes over a later version, which then needs a link', async () => {
    await publish('good')
    const undo = /Undo +inxt (.*)/.exec(await publish('mistake'))![1]!
    await publish('fix')
    const scripted = await run(undo)
    assert.match(scripted.stderr, /ada has changed shop since/)
    assert.match((await run(undo, 'n')).stdout, /Undo that change too\?/)
    assert.match((await run('unpublish shop --if-live none')).stderr, /ada has changed shop since/)
    assert.deepEqual([scripted.code, await page()], [1, 'fix'])
    await succeed(undo, 'y')
    assert.equal(await page(), 'good')
    assert.match(await succeed(undo), /live already/)
    const { hostname: replaced, search } = new URL(
      /\n +1 .* (http\S+)/.exec(await succeed('history shop'))![1]!,
    )
    assert.equal((await fetchSite(network.edges[0]!, replaced, '/')).status, 403)
    assert.equal(`${(await fetchSite(network.edges[0]!, replaced, `/${search}`)).body}`, 'fix')
    await publish('good', '--drop-earlier')
    for (const edge of network.edges) assert.equal((await fetchSite(edge, replaced, '/')).status, 404)
  })

  test('a message keeps its author when a colleague promotes the preview', async () => {
    const promote = async (text: string, message: string, options = ''): Promise<DescribedVersion> => {
      const { cid } = JSON.parse(await publish(text, `--preview --json -m ${message}`))
      await succeed(`promote shop ${cid} ${options}`)
      return JSON.parse(await succeed('history shop --json'))[0]
    }
    const asServer = `--data ${network.edges[0]!.data}`
    const own = await promote('own', 'Mine')
    assert.deepEqual([own.byName, own.message], ['ada', 'Mine'])
    const reviewed = await promote('reviewed', 'Prices', asServer)
    assert.notEqual(reviewed.byName, 'ada')
    assert.equal(reviewed.message, 'Prices (preview by ada)')
    const wordy = await promote('wordy', 'x'.repeat(messageLengthMax), asServer)
    assert.match(wordy.message!, /^x{182}… \(preview by ada\)$/)
  })

  test('a preview names the command that makes it live', async () => {
    const output = await publish('draft', '--preview')
    assert.match(output, /preview of shop.*: 1 file changed/)
    assert.match(await runAdvice(output), /Promoted the preview of shop: 1 file changed/)
    assert.equal(await page(), 'draft')
  })

  test('at a terminal, a build for the address of a preview is promoted only with consent', async () => {
    const before = await page()
    await publish('<a href=//review--shop.ipfs.cdn.test/>', '--preview')
    assert.match((await run('promote shop', 'n')).stdout, /Promote this build anyway\?/)
    assert.equal(await page(), before)
  })

  test('a staging site has its password from the first publication', async () => {
    await writeFile(join(network.folder, 'password'), 'correct horse battery\n')
    await succeed('name register staging')
    await succeed('rule add staging password < password')
    await succeed('publish site staging')
    for (const edge of network.edges)
      assert.equal((await fetchSite(edge, 'staging.cdn.test', '/')).status, 401)
  })

  test('unpublish asks only at a terminal, and can be undone', async () => {
    const declined = await run('unpublish shop', 'n')
    assert.match(declined.stdout, /Take shop offline\?.*Nothing was changed/s)
    assert.deepEqual([declined.code, await page()], [1, 'draft'])
    const output = await succeed('unpublish shop')
    await until('the site is offline', 30_000, async () => (await page()).includes('is offline') || undefined)
    assert.match(await succeed('sites'), /shop +offline/)
    assert.match(await succeed('unpublish shop'), /offline already\n$/)
    await runAdvice(output)
    assert.equal(await page(), 'draft')
  })

  test('a folder replaces a proxied site after a question or with a warning', async () => {
    const { address, httpPort } = network.edges[1]!
    const origin = `http://${address}:${httpPort}`
    await succeed(`proxy wiki ${origin} --check none`)
    const origins = async (): Promise<string[]> => JSON.parse(await succeed('proxy wiki --json')).origins
    assert.match(
      (await run('publish site wiki', 'n')).stdout,
      /Replace the proxied site\?.*Nothing was changed/s,
    )
    assert.deepEqual(await origins(), [origin])
    const { stdout, stderr } = await run('publish site wiki')
    assert.ok(
      stderr.includes(`warning: wiki no longer forwards its requests to the origin ${origin}`),
      stderr,
    )
    await runAdvice(stdout)
    assert.deepEqual(await origins(), [origin])
    await succeed('publish site wiki', 'y')
    assert.deepEqual(await origins(), [])
  })

  test('a changed immutable file stops a publication, a dry run and a promotion, and no rollback', async () => {
    const script = join(network.folder, 'site', 'app.3f9a1c2b.js')
    await writeFile(script, 'one')
    await succeed('publish site shop')
    await writeFile(script, 'two')
    await succeed('publish site shop --preview')
    for (const args of ['publish site shop --yes', 'publish site shop --dry-run', 'promote shop']) {
      const { code, stderr } = await run(args)
      assert.equal(code, 1, stderr)
      assert.match(stderr, /immutable have changed: app\.3f9a1c2b\.js.*new name.*"changed-immutable:/s, args)
    }
    await succeed('promote shop --allow changed-immutable:/app.3f9a1c2b.js')
    const { code, stderr } = await run('rollback shop')
    assert.equal(code, 0, stderr)
    assert.match(stderr, /immutable have changed: app\.3f9a1c2b\.js/)
    await writeFile(script, 'one')
  })

  test('an interrupted first publication does not find its guessed name taken', async () => {
    const cwd = join(network.folder, 'diary')
    await mkdir(cwd)
    const command = 'mkdir -p out && echo page > out/index.html'
    await writeFile(join(cwd, 'netlify.toml'), `build = { publish = "out", command = "${command}" }`)
    const env = { PATH: process.env['PATH'], HOME: join(network.folder, 'ada') }
    const start = () => spawn(process.execPath, [inxtPath, 'publish', '--verbose'], { cwd, env })
    const first = start()
    first.stdout.on('data', text => {
      if (text.includes('accepts the upload')) first.kill('SIGKILL')
    })
    assert.deepEqual(await once(first, 'exit'), [null, 'SIGKILL'])
    assert.deepEqual(await once(start(), 'exit'), [0, null])
  })

  test('a first publication whose upload fails registers no name, but keeps its site key', async t => {
    const edge = network.edges[0]!
    const folder = join(network.folder, 'unlucky')
    await mkdir(folder)
    await writeFile(join(folder, 'index.html'), 'page')
    await writeFile(join(folder, 'film.mp4'), randomBytes(2 ** 21))
    const store = t.mock.fn(async () => {})
    const failing = publishFolder({
      network: await findEdges({ data: edge.data }),
      folder,
      name: 'unlucky',
      siteKey: { key: randomBytes(32), store },
      onProgress({ title }) {
        if (title.includes('accepts the upload')) rmSync(join(folder, 'film.mp4'), { force: true })
      },
    })
    await assert.rejects(failing, /film\.mp4/)
    assert.equal(store.mock.callCount(), 1)
    const sites = (): Promise<string> => succeed(`sites --json --data ${edge.data}`)
    assert.doesNotMatch(await sites(), /unlucky/)
    await succeed('publish unlucky unlucky')
    assert.match(await sites(), /unlucky/)
    assert.equal(`${(await fetchSite(edge, 'unlucky.cdn.test', '/')).body}`, 'page')
  })

  test('a publication that a colleague overtakes leaves the kept versions alone', async t => {
    const edge = network.edges[0]!
    const hostIn = (output: string): string => new URL(/Version +(\S+)/.exec(output)![1]!).hostname
    const dropped = hostIn(await publish('dropped'))
    let theirs = ''
    await write('late')
    // What the publication has read ahead stays fresh, as if the colleague were very quick.
    const startedAt = Date.now() + 30_000
    t.mock.method(Date, 'now', () => startedAt)
    const late = publishFolder({
      network: await findEdges({ data: edge.data }),
      folder: join(network.folder, 'site'),
      name: 'shop',
      isTemporary: true,
      async onStored() {
        theirs = hostIn(await publish('theirs', '--drop-earlier'))
      },
    })
    await assert.rejects(late, { code: 'publish/conflict' })
    await publish('next')
    const { search } = new URL(JSON.parse(await succeed('history shop --json'))[1].url)
    assert.equal(`${(await fetchSite(edge, theirs, `/${search}`)).body}`, 'theirs')
    assert.equal((await fetchSite(edge, dropped, '/')).status, 404)
  })

  test('with one of two edges down, the hint does not offer a single copy', async () => {
    await network.kill(network.edges[1]!)
    await write('alone')
    const { code, stderr } = await run('publish site shop --timeout 3')
    assert.equal(code, 2, stderr)
    assert.doesNotMatch(stderr, /--copies/)
  })
})
