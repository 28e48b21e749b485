import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { writeWhole } from '../../base/io/file.ts'
import { stackTranslator } from '../../content/source-lines.ts'
import { parseHeaders } from '../../edge/sites/headers.ts'
import { prepareFolder } from './folder-request.ts'
import { type BuildTarget, Project, type ProjectSite } from './project.ts'
import { SiteDraft } from './site-draft.ts'
import { checkKeys, verdictOf } from './wrangler-keys.ts'

type Files = Readonly<Record<string, string | object>>

async function projectOf(t: TestContext, files: Files, target?: BuildTarget): Promise<Project> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-wrangler-test-'))
  t.after(() => rm(folder, { recursive: true }))
  for (const [path, content] of Object.entries(files))
    await writeWhole(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content))
  return Project.open(folder, target)
}

const worker = (config: object, code = 'export default { fetch() {} }'): Files => ({
  'wrangler.json': { name: 'shop', main: 'src/main.ts', ...config },
  'src/main.ts': code,
})
const optionsOf = ({ generated }: ProjectSite) => JSON.parse(fromUtf8(generated!.get('_functions.json')!)!)

test("every key of Wrangler's schema is applied, harmless or named", async () => {
  const list = join(dirname(dirname(import.meta.dirname)), 'test/frameworks/wrangler-keys.txt')
  const paths = readFileSync(list, 'utf8').trim().split('\n')
  assert.ok(paths.length > 200)
  for (const path of [...paths, 'later_binding', 'assets.later_key']) {
    const names = path.split('.')
    const own = names.map((_, i) => names.slice(0, i + 1).join('.')).find(one => verdictOf(one) !== 'parent')!
    const verdict = verdictOf(own)
    assert.equal(typeof verdict === 'object', paths.includes(path), `${path} needs a verdict`)
    const draft = await SiteDraft.open('.', undefined)
    checkKeys(
      draft,
      'file',
      names.reduceRight<unknown>((value, name) => ({ [name]: value }), 'set') as object,
    )
    const said = [...draft.notes, ...draft.unsupported.map(({ what }) => what)].join()
    const isSilent = typeof verdict === 'object' && ['applied', 'harmless'].includes(verdict.kind)
    assert.ok(isSilent ? said === '' : said.includes(`"${own}"`), `${path}: ${said}`)
  }
})

test('only smart placement moves a Worker to the home edge, and an external server gets a note', async t => {
  const rows = [
    [{ mode: 'smart' }, true, false],
    [{ region: 'aws:us-east-1' }, false, true],
    [{ mode: 'targeted', host: 'db.example:5432' }, false, true],
    [{ mode: 'smart', hostname: 'api.example' }, false, true],
    [{ mode: 'off' }, false, false],
    [{}, false, false],
  ] as const
  for (const [placement, isPlaced, isNoted] of rows) {
    const site = await (await projectOf(t, worker({ placement }))).site()
    const { $schema, placement: key } = optionsOf(site)
    assert.deepEqual(
      [$schema, key, site.notes.some(note => note.includes("visitor's edge"))],
      [isPlaced ? 'inxt:placement' : undefined, undefined, isNoted],
    )
  }
})

test('an unknown placement gets a note and no effect, because release 0.8.0 published it', async t => {
  for (const placement of [{ mode: 'smrat' }, { mode: 1 }, 'smart', true]) {
    const site = await (await projectOf(t, worker({ placement }))).site()
    assert.equal(optionsOf(site).$schema, undefined)
    assert.match(site.notes.join('\n'), /"placement" has no effect; its "mode" must be/)
  }
})

test('a Worker answers visitors only at the paths that Cloudflare routes to it', async t => {
  const rows = [
    [{ workers_dev: false }, ''],
    [{ workers_dev: false, routes: [] }, ''],
    [{ routes: ['shop.example/api/*', { pattern: '*.shop.example/hook', zone_name: 'a' }] }, '/api/a /hook'],
    [{ workers_dev: true, route: 'shop.example/api/*' }, '/ /api/a /hook'],
    [{ workers_dev: false, routes: ['shop.example/*'] }, '/ /api/a /hook'],
    [{ workers_dev: false, routes: [{ pattern: 'shop.example', custom_domain: true }] }, '/ /api/a /hook'],
    [{}, '/ /api/a /hook'],
  ] as const
  const answering = async (config: object, headers = {}, target?: BuildTarget): Promise<string> => {
    const files = worker(config, 'export default { fetch: () => new Response() }')
    const { generated } = await (await projectOf(t, files, target)).site()
    const code = fromUtf8(generated!.get('_worker.js')!)!.replace(
      'cloudflare:workers',
      'data:text/javascript,export const env = {}',
    )
    const { default: main } = await import(`data:text/javascript,${encodeURIComponent(code)}`)
    const paths = ['/', '/api/a', '/hook']
    const answers = await Promise.all(
      paths.map(path => main.fetch(new Request(`http://a${path}`, { headers }))),
    )
    return paths.filter((_, i) => answers[i].ok).join(' ')
  }
  for (const [config, open] of rows) assert.equal(await answering(config), open, JSON.stringify(config))
  assert.equal(await answering({ workers_dev: false }, { 'inxt-call-depth': '1' }), '/ /api/a /hook')
  assert.equal(await answering({ workers_dev: false }, {}, { isWatched: true }), '/ /api/a /hook')
  const withAssets = { ...worker({ workers_dev: false, assets: { directory: 'public' } }), 'public/a': '' }
  assert.equal((await (await projectOf(t, withAssets)).site()).lostProtections![0]!.name, 'workers_dev')
})

test('redirects take precedence over files, and repeated headers are joined', async t => {
  const files = {
    'public/secret.html': '',
    'public/_redirects': '/members/* /login\n/secret /login 307 # a\n/a /b 200\n/* /index.html 200',
    'public/_headers': '/*\n  Content-Security-Policy: a\n/app/*\n  Content-Security-Policy: b',
  }
  const pages = { ...files, 'wrangler.json': { pages_build_output_dir: 'public' } }
  const { generated } = await (await projectOf(t, pages)).site()
  assert.deepEqual(fromUtf8(generated!.get('_redirects')!)!.trim().split('\n'), [
    '/members/* /login 302!',
    '/secret /login 307!',
    '/a /b 200!',
    '/* /index.html 200',
    '/secret.html /login 307!',
  ])
  const { headers } = parseHeaders(fromUtf8(generated!.get('_headers')!)!)
  assert.deepEqual(headers.find({ segments: ['app', 'a'] })!.set, [['Content-Security-Policy', 'a, b']])
  assert.deepEqual(headers.overlaps(), [])
  const netlify = await projectOf(t, { ...files, 'netlify.toml': 'build.publish = "public"' })
  assert.equal((await netlify.site()).generated!.size, 0)
})

test('a version records its environment', async t => {
  const recorded = async (files: Files, target?: BuildTarget, isFresh = false) => {
    const project = Object.assign(await projectOf(t, files, target), { isFresh })
    const bytes = (await project.site()).generated!.get('_environment.json')
    return bytes && JSON.parse(fromUtf8(bytes)!).environment
  }
  const two = worker({ env: { production: {}, staging: {} } })
  assert.equal(await recorded(worker({})), undefined)
  assert.equal(await recorded(two), 'top-level')
  assert.equal(await recorded(two, { isPreview: true }, true), 'top-level')
  assert.equal(await recorded(two, { liveEnv: 'production' }), 'production')
  assert.equal(await recorded(two, { env: 'staging', isPreview: true }), 'staging')
  const netlify = { 'netlify.toml': 'build.publish = "public"\n[context.staging]', 'public/index.html': '' }
  assert.equal(await recorded(netlify, { env: 'production', isPreview: true }, true), undefined)
  assert.equal(await recorded(netlify, { isPreview: true }, true), 'previews')
  assert.equal(await recorded(netlify, { env: 'staging' }), 'staging')
})

test("a malformed date is blamed on Wrangler's file", async t => {
  for (const date of ['2025-1-1', '2025-13-01', 20_250_101])
    await assert.rejects(projectOf(t, worker({ compatibility_date: date })), {
      message: /^wrangler.json: .*compatibility_date.* must be a date/,
    })
})

test('an environment inherits settings, but neither variables nor bindings', async t => {
  const files = worker({
    compatibility_date: '2025-01-01',
    vars: { API: 'test', ONLY_TOP: '1' },
    kv_namespaces: [{ binding: 'TOP' }],
    env: {
      production: { vars: { API: 'live' } },
      staging: { vars: { API: 'stage' }, ai: { binding: 'AI' } },
    },
  })
  const production = await projectOf(t, files, { env: 'production' })
  assert.equal(production.name, 'shop-production')
  assert.deepEqual(optionsOf(await production.site()), {
    compatibilityDate: '2025-01-01',
    env: { API: 'live' },
    previewEnv: { API: 'test', ONLY_TOP: '1' },
  })
  const staging = await (await projectOf(t, files, { env: 'staging' })).site()
  assert.match(staging.unsupported[0]!.what, /Workers AI: AI/)
  await assert.rejects(projectOf(t, files, { env: 'prod' }), { hint: 'It has production, staging.' })
  const built = { '.wrangler/deploy/config.json': { configPath: '../../dist/a.json' }, 'dist/a.json': {} }
  const stale = await projectOf(t, { ...files, ...built }, { env: 'production' })
  await assert.rejects(stale.site(), /not built for the environment production/)
  const generated = { targetEnvironment: 'production', main: '../src/main.ts', vars: { API: 'live' } }
  const fresh = await projectOf(t, { ...files, ...built, 'dist/a.json': generated }, { env: 'production' })
  assert.deepEqual(optionsOf(await fresh.site()).previewEnv, { API: 'test', ONLY_TOP: '1' })
  const unnamed = await projectOf(t, { ...files, ...built, 'dist/a.json': generated })
  await assert.rejects(unnamed.site(), /was built for the environment production/)
  unnamed.isFresh = true
  assert.deepEqual(optionsOf(await unnamed.site()).env, { API: 'live' }, 'its own build may choose one')
})

test('a handler for mail is refused, and others that edges never call are named', async t => {
  for (const code of [
    'export default { fetch() {}, async email() {} } satisfies object',
    'class Worker { fetch() {} email() {} }; export default Worker',
    'const more = { email() {} }; export default Object.freeze({ ...more, fetch() {} })',
    'const app = { fetch() {} }; export default Object.assign(app, { email() {} })',
    'const wrap = (options, handlers) => handlers; export default wrap({}, { fetch() {}, email() {} })',
  ]) {
    const project = await projectOf(t, worker({}, code))
    const refusal = { code: 'publish/unsupported', message: /handler "email"\. Edges receive no mail/ }
    await assert.rejects(prepareFolder(project, undefined, {}), refusal, code)
    const { notes } = await prepareFolder(project, undefined, { skipUnsupported: true })
    assert.deepEqual(notes, ['left out: the handler "email"'], code)
  }
  const tail = await (await projectOf(t, worker({}, 'export default { fetch() {}, tail() {} }'))).site()
  assert.deepEqual(tail.unsupported, [])
  assert.match(tail.notes.join(), /handler "tail" is never called/)
  for (const code of [
    'export default { fetch: () => Response.json({ email: 1 }) }',
    'const app = options => ({ fetch: () => Response.json(options) }); export default app({ email: { on: true } })',
    'const app = options => ({ fetch: () => Response.json(options) }); export default app({ email: new Map() })',
    'const app = options => ({ fetch: options.email }); export default app({ email: () => new Response() })',
    'export default class { email = "ann@example.com"; fetch() {} }',
    'export default class { email; fetch() {} }',
    'export default class { get email() { return "" } static email() {} fetch() {} }',
  ]) {
    const { notes, unsupported } = await (await projectOf(t, worker({}, code))).site()
    assert.deepEqual([notes, unsupported], [[], []], code)
  }
})

test('a stack trace names the line of the author', async t => {
  const files = {
    ...worker({}, "import { fail } from './ü b.ts'\nexport default { fetch: fail }"),
    'src/ü b.ts': 'type A = 1\n\nexport function fail(): A {\n  throw new Error("here")\n}',
  }
  const { generated } = await (await projectOf(t, files)).site()
  const line =
    fromUtf8(generated!.get('_worker.js')!)!
      .split('\n')
      .findIndex(text => text.includes('"here"')) + 1
  const stack = `at fail (_worker.js:${line}:9)\n at other.js:1:1`
  assert.equal(stackTranslator(generated!)(stack), 'at fail (src/ü b.ts:4)\n at other.js:1:1')
  for (const odd of ['', 'zzzzzzzzzz', '\n//# sourceLines=-0001-0001'])
    assert.equal(stackTranslator(new Map([['_worker.js', utf8(odd)]]))(stack), stack)
})

test('only a caller that allows it runs a program of the project, which gets no credentials', async t => {
  const files = {
    ...worker({}),
    'node_modules/wrangler/package.json': { version: '4.0.0' },
    'node_modules/wrangler/index.js':
      "console.error('token', process.env.CLOUDFLARE_API_TOKEN); process.exit(1)",
  }
  process.env['CLOUDFLARE_API_TOKEN'] = 'of-the-test'
  t.after(() => delete process.env['CLOUDFLARE_API_TOKEN'])
  const { root } = await projectOf(t, files)
  const siteFor = async (toolsOf?: string) => (await Project.open(root, { toolsOf })).site()
  assert.ok((await siteFor()).generated!.has('_worker.js'))
  assert.match((await siteFor(dirname(root))).notes.join(), /only if the command runs in/)
  for (const folder of [root, join(root, 'src')])
    await assert.rejects(siteFor(folder), /Wrangler says: token undefined/)
})

test('a module that leaves no trace in the upload of Wrangler is server code too', async t => {
  const files = {
    ...worker(
      { assets: { directory: '.' } },
      "import { pin } from './pin.ts'\nexport default { fetch: () => pin }",
    ),
    'src/pin.ts': 'export const pin = 4711',
    'node_modules/wrangler/package.json': { version: '4.0.0' },
    'node_modules/wrangler/index.js': `const form = new FormData()
      form.set('metadata', '{"main_module":"main.js"}')
      form.set('main.js', new Blob(['export default {}'], { type: 'application/javascript+module' }))
      const file = process.argv[process.argv.indexOf('--outfile') + 1]
      new Response(form).bytes().then(bytes => require('node:fs').writeFileSync(file, bytes))`,
  }
  const { root } = await projectOf(t, files)
  const { generated, bundled } = await (await Project.open(root, { toolsOf: root })).site()
  assert.ok(generated!.has('_worker.js/worker/main.js'))
  assert.ok(bundled!.includes(join(root, 'src', 'pin.ts')))
})

test('Next.js is built with OpenNext, or is told to add it', async t => {
  const next = (more: object): Files => ({
    'package.json': { scripts: { build: 'next build' }, dependencies: { next: '16.0.0', ...more } },
  })
  const adapted = await projectOf(t, next({ '@opennextjs/cloudflare': '1.0.0' }))
  assert.deepEqual([adapted.build, adapted.missingStep], ['opennextjs-cloudflare build', undefined])
  assert.match((await projectOf(t, { ...next({}), 'vercel.json': {} })).missingStep!, /cloudflare migrate/)
  const pages = await projectOf(t, { ...next({}), 'next.config.js': "module.exports = { output: 'export' }" })
  assert.equal(pages.missingStep, undefined)
})

test("an invalid name of a bucket or a database is blamed on Wrangler's file", async t => {
  for (const [list, key] of Object.entries({ r2_buckets: 'bucket_name', d1_databases: 'database_name' })) {
    const project = await projectOf(t, worker({ [list]: [{ binding: 'DATA', [key]: '<YOUR_NAME>' }] }))
    await assert.rejects(project.site(), {
      message: new RegExp(`^wrangler.json: "${key}" of DATA must have`),
    })
  }
})
