// From a repository to a reviewer's browser, on a private network of one edge: the production branch, the commands of
// the generated workflows, the links of previews, and secrets before the first publication.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { type Browser, chromium } from 'playwright-core'
import { parseAllDocuments } from 'yaml'
import { inxtPath, outputOf, type Ran, ran } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { startTeamNetwork } from './team-network.ts'

type Variables = Record<string, string>

const buildScript = `mkdir -p public
echo "h1 { color: $(cat color) }" > public/style.css
echo '{ "name": "Shop" }' > public/site.webmanifest
echo "<link rel=stylesheet crossorigin href=$DEPLOY_PRIME_URL/style.css>
<link rel=manifest href=$DEPLOY_PRIME_URL/site.webmanifest><h1>$CONTEXT</h1>" > public/index.html`

describe('branches and their previews', { skip: toolsMissing('bwrap', 'curl', 'chromium') }, () => {
  const stack = new AsyncDisposableStack()
  const tokens = { live: '', preview: '' }
  let [folder, project, address, liveUrl, firstLink] = ['', '', '', '', '']
  let browser: Browser

  before(async () => {
    const network = await startTeamNetwork(1, stack)
    folder = network.folder
    project = join(folder, 'project')
    address = network.edges[0]!.address
    liveUrl = `http://shop.cdn.test:${network.edges[0]!.httpPort}/`
    await mkdir(project)
    await writeFile(join(project, 'netlify.toml'), '[build]\npublish = "public"\ncommand = "sh build.sh"\n')
    await writeFile(join(project, 'build.sh'), buildScript)
    await succeed(`inxt network join ${network.invitation} --as ada; git init -b main; echo red > color
      git -c user.name=ada -c user.email=ada@example.org commit --allow-empty -m first`)
    const args = ['--no-sandbox', `--host-resolver-rules=MAP *.cdn.test ${address}`]
    browser = stack.use(await chromium.launch({ executablePath: '/usr/bin/chromium', args }))
  })
  after(() => stack.disposeAsync())

  /** Runs as a member, or on a build server if the variables have a token. */
  function run(script: string, variables: Variables = {}): Promise<Ran> {
    const home = join(folder, 'INXT_KEY' in variables ? 'runner' : 'ada')
    const all = Object.entries({ PATH: process.env['PATH'], HOME: home, ...variables }).map(pair =>
      pair.join('='),
    )
    const own = script.replaceAll('/tmp/preview.json', join(folder, 'preview.json'))
    const text = `inxt() { '${process.execPath}' '${inxtPath}' "$@"; }; ${own}`
    return ran('env', ['-i', ...all, 'bash', '-eo', 'pipefail', '-c', text], { cwd: project })
  }
  const succeed = async (script: string, variables?: Variables) =>
    outputOf(await run(script, variables), script)
  const workflow = async (path: string) =>
    parseAllDocuments(await readFile(join(project, path), 'utf8'))
      .at(-1)!
      .toJS()
  const curl = (url: string, options = '') =>
    succeed(`curl -s ${options} --connect-to ::${address}: '${url}'`)
  const statusOf = (url: string) => curl(url, "-o /dev/null -w '%{http_code}'")
  const newToken = async (command: string): Promise<string> =>
    JSON.parse(await succeed(`${command} --json`)).token

  /** Returns the heading, its colour and the name in the manifest, as a new browser gets them. */
  async function open(url: string): Promise<unknown[]> {
    await using context = await browser.newContext()
    const page = await context.newPage()
    await page.goto(url)
    const { data } = await (await context.newCDPSession(page)).send('Page.getAppManifest')
    const color = await page.evaluate("getComputedStyle(document.querySelector('h1')).color")
    return [await page.textContent('h1'), color, data && JSON.parse(data).name]
  }

  test('the workflow publishes the production branch with the token that init asks for', async t => {
    const printed = await succeed('inxt init shop --network cdn.test --workflow github')
    t.diagnostic(printed)
    const [live, preview] = printed.match(/inxt key new .*/g)!
    tokens.live = await newToken(live)
    tokens.preview = await newToken(preview!)
    const { on, jobs } = await workflow('.github/workflows/inxt-shop.yml')
    assert.deepEqual(on.push.branches, ['main'])
    await succeed(jobs.production.steps.at(-1).run, { INXT_KEY: tokens.live })
    assert.deepEqual(await open(liveUrl), ['production', 'rgb(255, 0, 0)', 'Shop'])
  })

  test('another branch becomes a complete preview, also with an explicit folder', async () => {
    firstLink = JSON.parse(
      await succeed('git checkout -qb draft; echo blue > color; inxt publish --json'),
    ).url
    assert.deepEqual(await open(firstLink), ['deploy-preview', 'rgb(0, 0, 255)', 'Shop'])
    const { code, stderr } = await run(
      'echo "h1 { color: lime }" > public/style.css; inxt publish public shop',
    )
    assert.equal(code, 0, stderr)
    assert.match(stderr, /the branch draft becomes a preview/)
    assert.match(await curl(`${liveUrl}style.css`), /red/)
  })

  test('the link of a preview opens no later one, and nothing opens without a link', async () => {
    const [newest] = JSON.parse(await succeed('inxt preview-link --json'))
    assert.deepEqual(await open(newest.branchUrl), ['deploy-preview', 'rgb(0, 255, 0)', 'Shop'])
    assert.deepEqual(await open(firstLink), ['deploy-preview', 'rgb(0, 0, 255)', 'Shop'])
    const [first, later, branch] = [new URL(firstLink), new URL(newest.url), new URL(newest.branchUrl)]
    const pinnedTo = ({ host }: URL): string => first.search.replace('=', `=${host.slice(0, 8)}~`)
    assert.equal(await statusOf(`${branch.origin}/${pinnedTo(first)}`), '200')
    for (const url of [
      `${branch.origin}/site.webmanifest`,
      `${branch.origin}/${first.search}`,
      `${branch.origin}/${pinnedTo(later)}`,
      `${later.origin}/${pinnedTo(first)}`,
    ])
      assert.equal(await statusOf(url), '403', url)
    await succeed('inxt preview-link --revoke --yes')
    assert.equal(await statusOf(`${branch.origin}/${pinnedTo(first)}`), '403')
  })

  test('a pull request at GitHub gets the token of its link only where that is safe or wanted', async () => {
    let link = ''
    await using api = createServer(async (request, response) => {
      link = /http\S+/.exec(((await json(request)) as { body: string }).body)![0]
      response.end()
    })
    await once(api.listen(0, '127.0.0.1'), 'listening')
    const [publish, comment] = (await workflow('.github/workflows/inxt-shop.yml')).jobs.preview.steps.slice(
      -2,
    )
    const job = { INXT_KEY: tokens.preview, GITHUB_REF: 'refs/pull/7/merge', GITHUB_HEAD_REF: 'main' }
    assert.doesNotMatch(await succeed(`exec 2>&1; ${publish.run}`, job), /inxt-preview=/)
    const commentsUrl = `http://127.0.0.1:${(api.address() as AddressInfo).port}/`
    for (const [variables, status] of [
      [{ VISIBILITY: 'public' }, '403'],
      [{ VISIBILITY: 'internal' }, '403'],
      [{ VISIBILITY: 'public', INXT_PUBLIC_LINKS: 'true' }, '200'],
      [{ VISIBILITY: 'private' }, '200'],
    ] as const) {
      assert.equal(await succeed(comment.run, { ...variables, COMMENTS_URL: commentsUrl }), '')
      assert.equal(await statusOf(link), status)
    }
    assert.match(await curl(link), /pr-7--shop/)
  })

  test('a merge request at GitLab gets the link as the URL of its environment', async () => {
    await succeed('inxt init --workflow gitlab')
    const { script, artifacts } = (await workflow('.gitlab-ci.yml'))['preview-shop']
    const job = { CI_MERGE_REQUEST_IID: '3', CI_PROJECT_VISIBILITY: 'private', CI_PROJECT_DIR: project }
    await succeed(script.join('\n'), { ...job, INXT_KEY: tokens.preview })
    const report = await readFile(join(project, artifacts.reports.dotenv), 'utf8')
    assert.deepEqual(await open(/^PREVIEW_URL=(.+)/.exec(report)![1]!), [
      'deploy-preview',
      'rgb(0, 0, 255)',
      'Shop',
    ])
  })

  test('a secret creates its site, unless the name looks mistyped or a right is missing', async () => {
    const maker = { INXT_KEY: await newToken('inxt key new maker --site api --scope publish,secrets') }
    const publisher = { INXT_KEY: await newToken('inxt key new publisher --all-sites') }
    for (const [script, variables, cause] of [
      ['echo a | inxt secret set A shpo --yes', {}, /Did you mean shop\?/],
      ['echo | inxt secret set A empty', {}, /has 0 bytes/],
      ['echo a | inxt secret set A other', maker, /is not for other/],
      ['echo a | inxt secret set A other', publisher, /lacks the scope "secrets"/],
    ] as const)
      assert.match((await run(script, variables)).stderr, cause)
    await succeed(`inxt network role ada publisher --site shop --site api --data ${join(folder, 'edge1')}`)
    await succeed('echo a | inxt secret set A shops --create')
    await succeed('echo early | inxt secret set WORD api', maker)
    const sites: { name: string }[] = JSON.parse(await succeed('inxt sites --json'))
    assert.deepEqual(sites.map(({ name }) => name).sort(), ['api', 'shop', 'shops'])
    await mkdir(join(folder, 'api'))
    await writeFile(
      join(folder, 'api', '_worker.js'),
      `import { env } from 'cloudflare:workers'
      const word = env.WORD.toUpperCase()
      export default { fetch: () => new Response(word) }`,
    )
    await succeed('inxt publish ../api api', maker)
    assert.equal(await curl(liveUrl.replace('shop', 'api')), 'EARLY')
  })
})
