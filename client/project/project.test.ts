import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { refusePrivateValues } from '../gate/private-values.ts'
import { refuseServerCode } from '../gate/server-code.ts'
import { prepareFolder } from './folder-request.ts'
import { type BuildTarget, Project } from './project.ts'
import { parseProject } from './project-file.ts'
import { ProjectSources } from './project-sources.ts'

type Files = Readonly<Record<string, string | object>>

async function projectOf(t: TestContext, files: Files): Promise<Project> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-project-'))
  t.after(() => rm(folder, { recursive: true }))
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content))
  }
  return Project.open(folder)
}

const using = (...names: string[]): Files => ({
  'package.json': {
    scripts: { build: 'build' },
    dependencies: Object.fromEntries(names.map(name => [name, '1.0.0'])),
  },
})

test('the usual frameworks are recognised', async t => {
  const rows: [files: Files, expected: string][] = [
    [using('vite'), 'Vite, dist, npm run build'],
    [{ ...using('vite', '@sveltejs/kit'), 'pnpm-lock.yaml': '' }, 'SvelteKit, , pnpm run build'],
    [{ 'vite.config.js': '' }, 'Vite, dist, vite build'],
    [{ ...using('vite', 'react'), 'vite.config.ts': '' }, 'Vite, dist, npm run build'],
    [using('next'), 'Next.js, out, npm run build'],
    [using('astro'), 'Astro, dist, npm run build'],
    [using('nuxt'), 'Nuxt, , npm run build'],
    [using('@11ty/eleventy'), 'Eleventy, _site, npm run build'],
    [{ 'hugo.yaml': '' }, 'Hugo, public, hugo --minify'],
    [{ 'index.html': '', 'config.json': {}, 'dist/a': '' }, ', ., '],
    [{ 'public/a': '' }, ', public, '],
    [{ 'README.md': '' }, ', , '],
  ]
  for (const [files, expected] of rows) {
    const project = await projectOf(t, files)
    assert.equal([project.kind, project.fixedFolder(), project.build].join(', '), expected)
  }
})

test('what edges cannot run stops a publication, unless it is skipped on purpose', async t => {
  const pages = 'pages_build_output_dir = "public"\n'
  const rows: [files: Files, says: RegExp][] = [
    [{ 'wrangler.toml': `${pages}[[queues.producers]]\nbinding = "JOBS"` }, /JOBS/],
    [{ 'netlify.toml': '', 'netlify/functions/old.js': 'exports.handler = () => {}' }, /function old/],
    [{ 'netlify.toml': '', 'netlify/edge-functions/guard.ts': '' }, /guard\.ts/],
    [{ 'netlify.toml': '[[redirects]]\nfrom="/a"\nto="/b"\nconditions={Role=["admin"]}' }, /conditions/],
    [{ 'vercel.json': {}, 'api/a.js': 'export default function (request, response) {}' }, /api\/a\.js/],
    [{ 'vercel.json': {}, 'middleware.ts': '' }, /middleware\.ts/],
    [{ 'vercel.json': { routes: [{ src: '/a' }] } }, /"routes"/],
    [{ 'vercel.json': { redirects: [{ source: '/:id(\\d+)', destination: '/a' }] } }, /cannot match exactly/],
    [
      { 'vercel.json': { rewrites: [{ source: '/a', destination: '/b', statusCode: 404 }] } },
      /rewrites\.statusCode/,
    ],
    [{ 'netlify.toml': '', 'public/a.html': '<img src="/.netlify/images?url=a.png">' }, /netlify\/images/],
    [{ 'netlify/functions/deploy-succeeded.mjs': 'export default () => {}' }, /event function deploy-succ/],
    [{ 'netlify/functions/identity-login/index.ts': 'export default () => {}' }, /event function identity/],
    [{ 'netlify/functions/a.mjs': 'export default { formSubmitted() {} }' }, /"formSubmitted"/],
    [{ 'netlify/functions/a.mjs': 'export default { fetch() {}, config: { rateLimit: 1 } }' }, /rateLimit/],
    [{ 'netlify/server/index.ts': '' }, /netlify\/server/],
    [{ 'netlify.toml': '[Build]\nPublish = "public"' }, /"Build"/],
    [{ 'netlify.toml': '', '.netlify/v1/config.json': { 'redirects!': [{ from: '/a' }] } }, /"redirects!"/],
    [{ 'vercel.toml': '[[routes]]\nsrc = "/a"' }, /vercel\.toml: "routes"/],
    [{ 'vercel.json': {}, 'vercel.toml': '' }, /vercel\.toml/],
    ...['vercel.ts', 'vercel.mts', 'vercel.js', 'vercel.mjs', 'vercel.cjs', 'cloudflare.config.ts'].map(
      (file): [Files, RegExp] => [{ [file]: 'export const config = {}' }, new RegExp(file)],
    ),
  ]
  for (const [files, says] of rows) {
    const project = await projectOf(t, { 'public/index.html': '', ...files })
    await assert.rejects(
      prepareFolder(project, undefined, {}),
      error => isFault(error, 'publish/unsupported') && says.test(error.message),
    )
    assert.match((await prepareFolder(project, undefined, { skipUnsupported: true })).notes.join(), says)
  }
})

test('the output of a project gets its functions also if it is named as a folder', async t => {
  const guard = 'export const onRequest = () => new Response(null, { status: 401 })'
  const { root } = await projectOf(t, { 'public/index.html': '', 'functions/_middleware.js': guard })
  const folder = join(root, 'public')
  const { generated, notes } = await prepareFolder(await Project.around(folder), folder, {})
  assert.ok(generated?.has('_functions.json'))
  assert.ok(notes.some(note => note.includes(join(root, 'functions'))))
})

test('functions two levels above a folder are its own only in a project', async t => {
  const files = {
    'work/pages/index.html': '',
    'functions/api.js': 'export const onRequest = () => new Response()',
  }
  const [bare, marked] = [await projectOf(t, files), await projectOf(t, { ...files, 'package.json': '{}' })]
  assert.equal(await Project.around(join(bare.root, 'work/pages')), undefined)
  assert.equal((await Project.around(join(marked.root, 'work/pages')))?.root, marked.root)
})

test('a public file with a private value of .env is refused', async t => {
  const env = 'PAY_KEY=pay-4f9a1c7e2b\nVITE_KEY=shown-4f9a1c7e2b\nTITLE=My shop'
  const { root } = await projectOf(t, {
    '.env': env,
    '.env.swp': '\0',
    'a.js': 'pay-4f9a1c7e2b shown-4f9a1c7e2b My shop',
  })
  const scan = await scanFolder(root)
  await assert.rejects(
    refusePrivateValues(scan, { secretFolders: [root] }),
    /a\.js contains the value of PAY_KEY/,
  )
  await refusePrivateValues(scan, { secretFolders: [root], publicValues: ['PAY_KEY'] })
})

test('a project file is read, and each error is reported', () => {
  const whole = {
    folder: 'dist',
    name: 'mysite',
    build: 'npm run build',
    ignore: ['*.map'],
    network: 'example',
    suffix: 'inxt.example.org',
  }
  assert.deepEqual(parseProject(JSON.stringify(whole), 'inxt.json'), whole)
  const rows: [text: string, says: RegExp][] = [
    ['{', /inxt\.json: line 1: /],
    ['[]', /not a JSON object/],
    ['{"folders":"x","name":1}', /"folders" is unknown.*\ninxt.json: "name" must be a string/],
    ['{"ignore":"*.map"}', /"ignore" must be a list/],
    ['{"build":""}', /"build" must be a string/],
    ['{"ignore":["a"],"ignore":["b"]}', /line 1: "ignore" appears twice/],
    ['{"ignore":["caf\ufffd"]}', /not in UTF-8/],
  ]
  for (const [text, says] of rows)
    assert.throws(
      () => parseProject(text, 'inxt.json'),
      error => isFault(error, 'config/invalid') && says.test(error.message),
      text,
    )
})

test('a change of the sources counts, and what the build writes does not', async t => {
  const { root } = await projectOf(t, { 'src/a.js': '1', 'dist/old.js': '' })
  let builds = 0
  const build = async (): Promise<void> => {
    await writeFile(join(root, 'dist', `${++builds}.js`), '')
    await writeFile(join(root, 'src', 'types.d.ts'), 'x'.repeat(builds))
  }
  const sources = await ProjectSources.open(root, build)
  sources.leaveOut(join(root, 'dist'))
  const before = await sources.version()
  await build()
  assert.equal(await sources.version(), before)
  await writeFile(join(root, 'src', 'a.js'), '22')
  assert.notEqual(await sources.version(), before)
})

test('the configuration of a host is read in any encoding that an editor writes', async t => {
  const text = 'name = "café"\r\npages_build_output_dir = "public"\r\n'
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const { root } = await projectOf(t, {})
    await writeFile(join(root, 'wrangler.toml'), `\ufeff${text}`, encoding)
    assert.equal((await Project.open(root)).name, 'café')
    await writeFile(join(root, '.dev.vars'), '\ufeffKEY=pay-4f9a1c7e2b\r\n', encoding)
    await writeFile(join(root, 'a.js'), 'pay-4f9a1c7e2b')
    await assert.rejects(refusePrivateValues(await scanFolder(root), { secretFolders: [root] }), /of KEY/)
  }
})

test('a guard does not run without the values that it reads', async t => {
  const guard = (condition: string): string =>
    `({ env, next }) => (${condition} ? new Response('', { status: 401 }) : next())`
  const pages = (code: string, path = '_middleware.js'): Files => ({
    [`functions/${path}`]: `export const onRequest = ${code}`,
  })
  const worker = (first: boolean | string[]): Files => ({
    'wrangler.json': { main: 'main.js', assets: { directory: 'public', run_worker_first: first } },
    'public/admin/a.html': '',
    'main.js': `export default { fetch: ${guard('env.GATE')} }`,
  })
  const gate = pages(guard('env.GATE'))
  const rows: [files: Files, secrets: string][] = [
    [gate, 'GATE'],
    [pages(guard("env['GATE'] || env?.word || env.DEBUG || env.KV.get('a')")), 'GATE,word'],
    [pages(guard("(env.REALM ?? 'club') && (env.PIN ?? '0000') && (env.USER || '')")), 'PIN,USER'],
    [pages("({ env: { GATE } }) => GATE && Response.redirect('/')"), 'GATE'],
    [pages("c => { const { A: a, B = 'b', C } = c.env; return [a, B, C, 403] }"), 'A,C'],
    [pages('({ env }) => new Response(env.MOTTO) // env.PASSWORD'), ''],
    [
      {
        'functions/_middleware.js': "export { onRequest } from '../a.js'",
        'a.js': gate['functions/_middleware.js']!,
      },
      'GATE',
    ],
    [pages(guard('env.GATE'), 'admin/[[path]].js'), 'GATE'],
    [pages(guard('env.GATE'), 'api.js'), ''],
    [{ ...gate, 'wrangler.json': { vars: { GATE: 'a' } } }, ''],
    [{ ...gate, 'wrangler.json': { vars: { GATE: 'a' }, env: { preview: { vars: {} } } } }, 'GATE'],
    [{ ...gate, 'wrangler.json': { secrets: { required: [] } } }, ''],
    [{ 'public/_worker.js': `export default { fetch: ${guard('env.GATE')} }` }, 'GATE'],
    [worker(true), 'GATE'],
    [worker(['/admin/*']), 'GATE'],
    [worker(['/api/*']), ''],
    [worker(false), ''],
  ]
  for (const [files, expected] of rows) {
    const { generated } = await (await projectOf(t, { 'public/index.html': '', ...files })).site()
    const { secrets = [] } = JSON.parse(`${Buffer.from(generated!.get('_functions.json')!)}`)
    assert.equal(secrets.join(), expected, JSON.stringify(files))
  }
})

test('a file that the functions import is not published, unless a page refers to it', async t => {
  const code = `import '../lib/db.js'; import '../lib/both ü.js'; import users from '../users.json'
    export const GET = () => Response.json(users)`
  const shared = {
    'index.html': '<script type=module src=js/app.js?v=1></script> See lib/db.js.',
    'js/app.js': "import '../lib/both%20%C3%BC.js'",
    'lib/both ü.js': 'console.log(1)',
    'lib/db.js': 'console.log(2)',
    'lib/db.js.map': '',
    'scripts/seed.js': "import '../lib/db.js'",
    'users.json': [],
  }
  for (const own of [
    { 'vercel.json': {}, 'api/a.js': code },
    { '_functions.json': {}, 'functions/a.js': code },
  ]) {
    const site = await (await projectOf(t, { ...shared, ...own })).site()
    const { files, skipped } = await scanFolder(site.folder, site)
    const left = ['lib/db.js', 'lib/db.js.map', 'users.json']
    assert.deepEqual(
      skipped,
      left.map(path => ({ path, reason: 'imported' })),
    )
    assert.deepEqual(
      Object.keys(shared).filter(path => !files.has(path)),
      left,
    )
    assert.ok((await scanFolder(site.folder, { ...site, include: ['lib'] })).files.has('lib/db.js'))
  }
  const beside = {
    'public/a.json': [],
    'functions/a.js': "export { default as onRequest } from '../public/a.json'",
  }
  const site = await (await projectOf(t, beside)).site()
  assert.ok((await scanFolder(site.folder, site)).files.has('a.json'))
})

test('the headers of vercel.json are sent with the responses of functions', async t => {
  const headers = [
    { key: 'X-Rule', value: 'rule' },
    { key: 'X-Own', value: 'rule' },
  ]
  const code = "export const GET = () => new Response('', { headers: { 'x-own': 'own' } })"
  const project = await projectOf(t, {
    'vercel.json': { headers: [{ source: '/api/a/:rest*', headers }] },
    'api/a.js': code,
    'api/b.js': code,
  })
  const program = Buffer.from((await project.site()).generated!.get('_worker.js')!).toString('base64')
  const { default: worker } = await import(`data:text/javascript;base64,${program}`)
  const fieldsOf = async (path: string): Promise<string> => {
    const { headers } = await worker.fetch(new Request(`http://site${path}`))
    return `${headers.get('x-rule')} ${headers.get('x-own')}`
  }
  assert.deepEqual([await fieldsOf('/api/a'), await fieldsOf('/api/b')], ['rule own', 'null own'])
})

test('visitors reach only those functions of Netlify that they reach there', async t => {
  const fetch = "fetch: () => new Response('ran')"
  const project = await projectOf(t, {
    'public/index.html': '',
    'netlify/functions/deploy-succeeded.mjs': `export default { ${fetch} }`,
    'netlify/functions/deploy-status.mjs': `export default { ${fetch} }`,
    'netlify/functions/both.mjs': `export default { ${fetch}, deployFailed() {} }`,
    'netlify/functions/nightly.mjs': `export default { ${fetch}, config: { schedule: '@daily' } }`,
    'netlify/functions/read.mjs': `export default { ${fetch}, config: { path: '/read', method: 'get' } }`,
  })
  const program = Buffer.from((await project.site()).generated!.get('_worker.js')!).toString('base64')
  const { default: worker } = await import(`data:text/javascript;base64,${program}`)
  const names = ['deploy-succeeded', 'deploy-status', 'both', 'nightly', 'read']
  const reached: string[] = []
  for (const path of [...names.map(name => `/.netlify/functions/${name}`), '/read'])
    if (await worker.fetch(new Request(`http://site${path}`), { ASSETS: { fetch() {} } })) reached.push(path)
  assert.deepEqual(reached, ['/.netlify/functions/deploy-status', '/.netlify/functions/both', '/read'])
})

test('vercel.toml and spa_fallback become rules', async t => {
  const rows: [files: Files, rules: string][] = [
    [
      { 'vercel.toml': '[[redirects]]\nsource = "/internal/:path*"\ndestination = "/"' },
      '/internal/* / 308!',
    ],
    [{ 'netlify.toml': 'spa_fallback = true' }, '/* /index.html 200'],
  ]
  for (const [files, rules] of rows) {
    const { generated } = await (await projectOf(t, { 'index.html': '', ...files })).site()
    assert.equal(`${Buffer.from(generated!.get('_redirects')!)}`.trim(), rules)
  }
})

test('a server without a build is told how to name its program', async t => {
  const project = await projectOf(t, { 'package.json': { dependencies: { hono: '4.0.0' } } })
  await assert.rejects(project.site(), { hint: /^Name the file .* wrangler\.toml/ })
})

test('a configuration in another encoding than UTF-8 is refused', async t => {
  const { root } = await projectOf(t, {})
  await writeFile(join(root, 'wrangler.toml'), '[vars]\nTITLE = "café"', 'latin1')
  await assert.rejects(Project.open(root), /wrangler\.toml is not in UTF-8/)
})

test('the ignore file of a host leaves files out, and brings no server code back', async t => {
  const code = "export const GET = () => new Response('')"
  const vercel = { 'vercel.json': {}, 'api/a.js': code, 'api/_keys.js': '' }
  const rows: [files: Files, published: string][] = [
    [{ ...vercel, '.vercelignore': '/*\n!api\n!vercel.json\n!*.html', 'a.html': '', 'b.txt': '' }, 'a.html'],
    [{ ...vercel, '.vercelignore': 'public/b.*\r\n', 'public/a.html': '', 'public/b.html': '' }, 'a.html'],
    [{ ...vercel, '.vercelignore': 'api/old.py', 'api/old.py': '', 'a.html': '' }, 'a.html'],
    [{ ...using('vite'), 'vercel.json': {}, '.vercelignore': 'docs', 'dist/docs/a.html': '' }, 'docs/a.html'],
    [
      { 'wrangler.json': { assets: { directory: '.' } }, '.assetsignore': '*\n!*.json', 'a.json': '' },
      'a.json',
    ],
    [{ 'netlify.toml': '', 'netlify/edge-functions/.gitkeep': '', 'public/a.html': '' }, 'a.html'],
    [{ 'vercel.toml': '', '.nowignore': 'b.html', 'a.html': '', 'b.html': '' }, 'a.html'],
    [
      { '.vercelignore': 'b.html', 'index.html': '', 'b.html': '', 'vercel.js': 'a()' },
      'index.html,vercel.js',
    ],
  ]
  for (const [files, expected] of rows) {
    const site = await prepareFolder(await projectOf(t, files), undefined, {})
    const paths = [...(await scanFolder(site.folder, site)).files.keys()]
    assert.equal(paths.filter(path => !path.startsWith('_')).join(), expected, JSON.stringify(files))
  }
})

test('previews of a Pages project do not get the variables of production', async t => {
  const project = await projectOf(t, {
    'wrangler.json': {
      pages_build_output_dir: 'public',
      vars: { API: 'test' },
      env: { production: { vars: { API: 'live' } } },
    },
    'public/index.html': '',
    'functions/a.js': "export const onRequest = () => new Response('')",
  })
  const { env, previewEnv } = JSON.parse(
    `${Buffer.from((await project.site()).generated!.get('_functions.json')!)}`,
  )
  assert.deepEqual([env.API, previewEnv.API], ['live', 'test'])
})

test('a build has the context of its target, the variables of its host, and the tools above it', async t => {
  const { root } = await projectOf(t, {
    'web/index.html': '',
    'netlify.toml': `build = { base = "web", command = "make", environment = { API = "top", KEEP = 1 } }
      context.production.environment.API = "live"
      context.deploy-preview = { command = "make drafts", environment.API = "test" }
      context."fix/*".environment.API = "fix"`,
  })
  const at = { siteUrl: 'https://shop.inxt', url: 'https://a--shop.ipfs.inxt' }
  const rows: [target: BuildTarget, expected: string][] = [
    [{}, 'make,live,1,production'],
    [{ isPreview: true }, 'make drafts,test,1,deploy-preview'],
    [{ isPreview: true, branch: 'production' }, 'make drafts,test,1,deploy-preview'],
    [{ isPreview: true, branch: 'fix/a' }, 'make drafts,fix,1,deploy-preview'],
    [{ isPreview: true, env: 'branch-deploy' }, 'make,top,1,branch-deploy'],
  ]
  for (const [target, expected] of rows) {
    const project = await Project.open(root, target)
    const { command, variables, toolFolders } = project.buildStep(
      (await project.commandFor('cd "web" && make'))!,
      at,
    )
    const { API, KEEP, CONTEXT, URL, DEPLOY_PRIME_URL } = variables
    assert.equal([command, API, KEEP, CONTEXT].join(), `cd "web" && ${expected}`)
    assert.deepEqual([URL, DEPLOY_PRIME_URL], [at.siteUrl, at.url])
    assert.deepEqual(
      toolFolders.slice(0, 2),
      ['web', ''].map(path => join(root, path, 'node_modules', '.bin')),
    )
  }
  await assert.rejects(Project.open(root, { env: 'stagin' }), /no context stagin/)
  const vercel = await projectOf(t, {
    'package.json': { scripts: { build: 'a', 'vercel-build': 'b' } },
    'vercel.json': { routes: [{ src: '/a' }], build: { env: { A: 'a' } } },
  })
  assert.equal(await vercel.commandFor('npm run build'), 'npm run vercel-build')
  const { VERCEL_ENV, VERCEL_URL, A } = (await Project.open(vercel.root, { isPreview: true })).buildStep(
    '',
    at,
  ).variables
  assert.deepEqual([VERCEL_ENV, VERCEL_URL, A], ['preview', 'a--shop.ipfs.inxt', 'a'])
  assert.match((await vercel.refusals()).unsupported[0]!.what, /"routes"/)
})

test('a preview is built for production only if its own command says so', async t => {
  const { root } = await projectOf(t, {
    'netlify.toml': 'build.command = "make"\ncontext.production.command = "make live"',
  })
  const buildOf = async (more: BuildTarget) =>
    (await Project.open(root, { liveEnv: 'production', ...more })).build
  assert.equal(await buildOf({}), 'make live')
  assert.equal(await buildOf({ isPreview: true }), 'make')
  assert.equal(await buildOf({ isPreview: true, env: 'production' }), 'make live')
})

test('a lone _worker.js runs, and server code that nothing runs is not published unasked', async t => {
  const code = 'export default { fetch() {} }'
  for (const path of ['_worker.js', '_worker.js/index.js']) {
    const { root } = await projectOf(t, { [path]: code, 'public/a.txt': '' })
    assert.ok((await prepareFolder(await Project.around(root), root, {})).generated?.has('_functions.json'))
  }
  for (const path of [
    '_worker.js',
    '_worker.ts',
    'a/_worker.js',
    'functions/a.js',
    'netlify/functions/a.mts',
  ]) {
    const scan = await scanFolder((await projectOf(t, { [path]: code })).root, {})
    await assert.rejects(refuseServerCode(scan), { code: 'publish/discloses' })
    await refuseServerCode(scan, [path])
  }
  const { root } = await projectOf(t, {
    '_worker.js': 'onmessage = () => {}',
    'functions/add.js': 'export default a => a + 1',
  })
  assert.equal(await Project.around(root), undefined)
  await refuseServerCode(await scanFolder(root, {}))
})

test('a Worker that has Vite only for its tests needs no build', async t => {
  const files = {
    'wrangler.toml': 'main = "index.ts"',
    'package.json': { devDependencies: { vite: '7.0.0' } },
  }
  assert.equal((await projectOf(t, files)).build, undefined)
  assert.equal((await projectOf(t, { ...files, 'index.html': '' })).build, 'vite build')
})

test('a _functions.json outside the published folder gets a note', async t => {
  const hugo = { 'hugo.toml': '', 'public/index.html': '', '_functions.json': {} }
  const notesOf = async (files: Files) => (await (await projectOf(t, files)).site()).notes.join('\n')
  assert.match(
    await notesOf(hugo),
    /_functions\.json has no effect, because it is not in the published folder/,
  )
  assert.equal(await notesOf({ ...hugo, 'public/_functions.json': {} }), '')
  assert.equal(await notesOf({ 'index.html': '', '_functions.json': {} }), '')
})
