// Projects of other hosts on a devnet, and what their authors need from day to day: previews and earlier versions.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { callEdge } from '../../base/io/edge-client.ts'
import { prepareFolder } from '../../client/project/folder-request.ts'
import { Project } from '../../client/project/project.ts'
import { type Preview, previewFolder } from '../../client/publish/preview.ts'
import { switchVersion } from '../../client/publish/promote-or-rollback.ts'
import { openSession } from '../../client/publish/publication-session.ts'
import { type PublishRequest, publishFolder } from '../../client/publish/publish.ts'
import { signGrant } from '../../client/publish/upload-missing-blocks.ts'
import type { DescribedVersion } from '../../client/publish/version-history.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { hostProjects } from '../frameworks/host-projects.ts'
import { answerText, checkPublished, type Files, writeFiles } from '../frameworks/sample-project.ts'
import { inxtPath, ran, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { CommandPool } from './command-pool.ts'
import { shareDevnet } from './suite-devnet.ts'

describe('projects', { skip: toolsMissing('bwrap') }, () => {
  const shared = shareDevnet('projects')
  const pool = new CommandPool()
  after(() => pool[Symbol.asyncDispose]())
  const inxt = (words: string[], { cwd }: { cwd: string }) => pool.run(words, { cwd, env: process.env })

  async function requestFor(name: string, files: Files): Promise<PublishRequest> {
    const folder = join(shared.folder, name)
    await writeFiles(folder, files)
    return {
      ...(await prepareFolder(await Project.open(folder), undefined, {})),
      name,
      network: shared.network,
    }
  }

  async function succeed(line: string): Promise<string> {
    const { code, stdout, stderr } = await inxt([...line.split(' '), '--data', shared.data], {
      cwd: join(shared.folder, 'club'),
    })
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`)
    return stdout
  }

  /** Returns the status and the body. The last edge has not received the upload. */
  async function read(url: string): Promise<string> {
    const { hostname: host, pathname, search } = new URL(url)
    const path = pathname + search
    const { address, httpPort: port } = shared.network.edges.at(-1)!
    return (await answerText({ address, port, host }, { path })).replace(/\n.*?\n\n/s, ' ')
  }

  for (const project of hostProjects)
    test(`a project for ${project.name} is published unchanged, and its code is not public`, async () => {
      const { root } = await publishFolder(await requestFor(project.name, project.files))
      await checkPublished(project, shared.network, root)
    })

  async function run(name: string, line: string): Promise<{ code: number | null; output: string }> {
    const yes = / list\b/.test(line) ? [] : ['--yes']
    const cwd = join(shared.folder, name)
    const { code, stdout, stderr } = await inxt([...line.split(' '), ...yes, '--data', shared.data], { cwd })
    return { code, output: stdout + stderr }
  }

  async function passes(name: string, line: string): Promise<string> {
    const { code, output } = await run(name, line)
    assert.equal(code, 0, `${line}\n${output}`)
    return output
  }

  async function stops(name: string, line: string, says: RegExp): Promise<void> {
    const { code, output } = await run(name, line)
    assert.notEqual(code, 0, line)
    assert.match(output, says)
  }

  const writeWorker = (name: string, config: object, answer: string) =>
    writeFiles(join(shared.folder, name), {
      'inxt.json': { name },
      'wrangler.json': { name, main: 'main.js', ...config },
      'main.js': `export default { fetch: async (request, env) => ${answer} }`,
    })

  test('a build goes live only at the site of its environment, and never with a renamed store', async () => {
    const write = (binding: string) => {
      const settings = (mode: string) => ({ vars: { MODE: mode }, kv_namespaces: [{ binding, id: mode }] })
      const config = { ...settings('live'), env: { staging: settings('test') } }
      return writeWorker('store', config, 'new Response(env.MODE)')
    }
    await write('ORDERS')
    await passes('store', 'publish')
    const inStaging = ['CLOUDFLARE_ENV=staging', process.execPath, inxtPath]
    const cwd = join(shared.folder, 'store')
    const { code, stderr } = await ran('env', [...inStaging, 'publish', '--yes', '--data', shared.data], {
      cwd,
    })
    assert.equal(code, 0, stderr)
    assert.equal(await read('http://store-staging.inxt/'), '200 test')
    await passes('store', 'publish --env staging')
    await stops('store', 'publish . store-staging', /top-level settings, but store-staging is the site of/)
    await passes('store', 'publish --preview --env staging')
    await stops('store', 'promote store', /built for the environment staging/)
    assert.equal(await read('http://store.inxt/'), '200 live')
    assert.match(await passes('store', 'kv list --env staging'), /^store-staging has no such keys/m)
    await passes('store', 'db list --env staging')
    await write('SALES')
    await stops('store', 'publish --skip-trial', /replaces the KV namespace ORDERS with SALES/)
    await passes('store', 'publish --allow renamed-store')
  })

  test('a publication that is stopped for a renamed store has migrated nothing', async () => {
    const write = (name: string) => {
      const d1_databases = [{ binding: 'DB', database_name: name, database_id: name }]
      return writeWorker('till', { d1_databases }, "new Response('open')")
    }
    await write('orders')
    await passes('till', 'publish')
    await write('sales')
    await writeFiles(join(shared.folder, 'till'), { 'migrations/1.sql': 'CREATE TABLE sales (id);' })
    for (const line of ['publish', 'publish --skip-trial'])
      await stops('till', line, /replaces the database orders with sales/)
    assert.doesNotMatch(await passes('till', 'db list'), /sales/)
    await passes('till', 'publish --allow renamed-store')
    assert.match(await passes('till', 'db list'), /sales/)
  })

  test('a Worker without a route answers its service bindings, and no visitor', async () => {
    await writeWorker('inner', { workers_dev: false }, "new Response('salaries')")
    await writeWorker(
      'outer',
      { services: [{ binding: 'INNER', service: 'inner' }] },
      'env.INNER.fetch(request)',
    )
    const { code, output } = await run('inner', 'publish')
    assert.equal(code, 0, output)
    assert.doesNotMatch(output, /start page/)
    await passes('outer', 'publish')
    assert.equal(await read('http://outer.inxt/'), '200 salaries')
    const { address, httpPort: port } = shared.network.edges.at(-1)!
    const forged = { path: '/', headers: { 'inxt-call-depth': '1' } }
    assert.match(await answerText({ address, port, host: 'inner.inxt' }, forged), /^404/)
  })

  const club = (version: string): Files => ({
    'inxt.json': { name: 'club' },
    'wrangler.toml': 'pages_build_output_dir = "public"',
    '.dev.vars': 'KEY=key-of-the-previews-1\nEMPTY=\n',
    'public/index.html': '<title>Club</title>',
    // A GET of /count changes a value, so smoke tests must not request it.
    'public/_smoke-test': '/',
    'public/members/index.html': 'members',
    'functions/members/_middleware.js': 'export const onRequest = ({ next }) => next()',
    'functions/count.js': `export async function onRequest({ env }) {
      await env.KV.put('n', (await env.KV.get('n') ?? '') + '+')
      return new Response(['${version}', env.KEY, await env.KV.get('n')].join(' ')) }`,
  })

  test('previews have functions, values and secrets of their own, and the address of their branch', async () => {
    await requestFor('club', club('one'))
    const printed = await succeed('publish -m First --verbose')
    assert.match(
      printed,
      /1 guarded file, is encrypted: .* edges that the site admits.*start page +200 Club/s,
    )
    assert.doesNotMatch(printed, /\/members\//, 'nobody has named this page, so it is not requested')
    await succeed('secret import .dev.vars --preview')
    assert.equal(await read('http://club.inxt/count'), '200 one  +')
    const previews: Preview[] = []
    for (const version of ['a', 'b', 'c'])
      previews.push(
        await previewFolder({ ...(await requestFor('club', club(version))), source: { branch: 'fix/Menu' } }),
      )
    await until(
      'the preview has its secret',
      60_000,
      async () => /^200 a key-of-the-previews-1/.test(await read(`${previews[0]!.url}count`)) || undefined,
    )
    assert.match(await read('http://fix-menu--club.ipfs.inxt/count'), /^200 c /)
    assert.equal(await read('http://club.inxt/count'), '200 one  ++')
    await succeed(`promote ${previews[1]!.url}`)
    assert.equal(await read('http://club.inxt/count'), '200 b  +++')
    const unchanged = await previewFolder(await requestFor('club', club('b')))
    assert.equal(unchanged.cid, previews[1]!.cid)
    assert.match(await read(`${unchanged.url}count`), /^200 b key-of-the-previews-1 /)
    assert.equal(await read('http://club.inxt/count'), '200 b  ++++', 'the preview has not counted')
  })

  test('a version whose start page fails does not replace one that works', async () => {
    const cafe = (code: string, more: Files = {}): Promise<PublishRequest> =>
      requestFor('cafe', {
        'wrangler.toml': 'main = "main.js"\ncompatibility_date = "2025-01-01"',
        'main.js': `export default { async fetch(request, env) { ${code} } }`,
        ...more,
      })
    await publishFolder(await cafe('return new Response("one")', { '.dev.vars': 'KEY=key-of-the-live-cafe' }))
    const broken = await cafe('console.log("%d%%", 5); throw new Error("no database")')
    await assert.rejects(publishFolder(broken), { code: 'publish/broken', message: /answers 500/ })
    const { cid: root } = await previewFolder(broken)
    await assert.rejects(switchVersion({ ...broken, root }), { code: 'publish/broken' })
    assert.equal(await read('http://cafe.inxt/'), '200 one')
    assert.match(await succeed('logs cafe'), /GET \/ (\w{16}) +5%\n.*GET \/ \1 +Error: no database/s)
    await using session = await openSession(broken, 'cafe')
    const authorization = await signGrant(session.account.wallet, 'cafe', root)
    await assert.rejects(
      callEdge(shared.network.edges[0]!, publisherApi.migrateVersion, { authorization, params: { root } }),
      /another name or purpose/,
    )
    await succeed('secret import ../cafe/.dev.vars cafe')
    await publishFolder(await cafe('return new Response(env.KEY.slice(-4))'))
    await publishFolder({ ...broken, skipTrial: true })
    assert.match(await read('http://cafe.inxt/'), /^500/)
  })

  test('earlier versions need a link and keep their hashed files, and each rollback goes further back', async () => {
    const publish = async (version: string, generated = new Map<string, Uint8Array>()) => {
      const request = await requestFor('club', club(version))
      return publishFolder({ ...request, generated: new Map([...request.generated!, ...generated]) })
    }
    const old = await publish('three', new Map([['assets/index-3f9a1c7e.js', Buffer.from('old script')]]))
    await publish('four')
    assert.equal(await read('http://club.inxt/assets/index-3f9a1c7e.js'), '200 old script')
    assert.match(await read(`${old.versionUrls[0]}count`), /^403 /)
    assert.doesNotMatch(await read(`http://${old.root}.ipfs.inxt/count`), /three/)
    const [, three, b] = JSON.parse(await succeed('history --json')).map(
      ({ url }: DescribedVersion) => new URL(url!),
    )
    assert.match(await read(`${old.versionUrls[0]}count${three.search}`), /^200 three /)
    assert.match(await read(`${old.versionUrls[0]}count${b.search}`), /^403 /)
    // The last preview of this branch has the code of a replaced version.
    assert.match(await read('http://preview--club.ipfs.inxt/count'), /^403 /)
    const again = new URL((await previewFolder(await requestFor('club', club('b')))).url)
    assert.match(await read(`${again.origin}/count${again.search}`), /^200 b key-of-the-previews-1 /)
    await succeed('preview-link --revoke --yes')
    assert.match(await read(`${old.versionUrls[0]}count${three.search}`), /^403 /)
    for (const version of ['three', 'b']) {
      assert.match(await succeed('rollback'), /Rolled club back/)
      assert.match(await read('http://club.inxt/count'), new RegExp(`^200 ${version} `))
    }
    assert.match(await succeed('history'), /live .*--club\.ipfs.*restored.*First.*fix-menu--club/s)
    assert.match(await succeed('sites'), /club +live +http:\/\/club\.localhost/)
    await writeFiles(join(shared.folder, 'club'), {
      'inxt.json': { name: 'club', ignore: ['drafts/'] },
      'public/drafts/a.html': 'a draft',
    })
    const printed = await succeed('publish public --drop-earlier')
    assert.match(printed, /drafts\/: it is ignored.*no longer served/s)
    assert.match(await read('http://club.inxt/drafts/a.html'), /^200 <title>Club/)
    assert.match(await read(`${old.versionUrls[0]}count`), /^404/)
  })
})
