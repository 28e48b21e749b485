import assert from 'node:assert/strict'
import { mkdir, mkdtemp, realpath, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { type TestContext, test } from 'node:test'
import { gitIn } from '../gate/testing-repository.ts'
import { findDescription, findProject, projectOfOutput } from './find-project.ts'
import { isKnownOutput, planBuild } from './plan-build.ts'
import { Project } from './project.ts'
import { parseProject } from './project-file.ts'

type Files = Readonly<Record<string, string | object>>

async function repositoryWith(t: TestContext, files: Files): Promise<string> {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'inxt-repository-')))
  t.after(() => rm(folder, { recursive: true }))
  gitIn(folder, ['init'])
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content))
  }
  return folder
}

const at = { url: 'https://a.test', siteUrl: 'https://a.test' }
const library = { scripts: { build: 'vite build' }, devDependencies: { vite: '7.0.0' } }

async function planFor(folder: string) {
  const project = await findProject(folder, { url: 'auto' })
  return planBuild(project, project.build!, at)
}

test('the site of a repository is found from its root and from its own folder', async t => {
  const vitepress = {
    scripts: { build: 'tsc', 'docs:build': 'vitepress build docs' },
    devDependencies: { vitepress: '1.0.0' },
  }
  const rows: [files: Files, subfolder: string, expected: string][] = [
    [
      { 'site/config.toml': 'baseURL = "/"', 'site/content/a.md': '' },
      'site',
      'Hugo, site, hugo --minify, public',
    ],
    [{ 'config/_default/hugo.yaml': '\ufeffPublishDir: docs\r\n' }, '', 'Hugo, , hugo --minify, docs'],
    [
      { 'hugo.toml': '', 'theme.toml': '', 'exampleSite/hugo.toml': '' },
      '',
      'Hugo, exampleSite, hugo --minify, public',
    ],
    [{ 'config.toml': 'base_url = "/"', 'content/a.md': '' }, '', 'Zola, , zola build, public'],
    [{ 'config.toml': 'port = 80', 'docs/_config.yml': '' }, 'docs', 'Jekyll, docs, jekyll build, _site'],
    [{ '_config.yml': '', Gemfile: '' }, '', 'Jekyll, , bundle exec jekyll build, _site'],
    [
      { 'mkdocs.yml': 'a: !!python/name:b\nsite_dir: out', 'docs/a.md': '' },
      'docs',
      'MkDocs, , mkdocs build, out',
    ],
    [
      { 'doc/source/conf.py': 'html_theme = "a"' },
      'doc/source',
      'Sphinx, doc, sphinx-build -M html source build, build/html',
    ],
    [
      { '.eleventy.js': '// dir: { output: "a" }\nreturn { dir: { output: "b" } }' },
      '',
      'Eleventy, , eleventy, b',
    ],
    [
      { 'package.json': vitepress, 'docs/.vitepress/config.ts': '' },
      'docs',
      'VitePress, , npm run docs:build, docs/.vitepress/dist',
    ],
    [
      { 'package.json': library, 'website/docusaurus.config.ts': '' },
      'website',
      'Docusaurus, website, docusaurus build, build',
    ],
    [{ 'package.json': library, 'index.html': '', 'mkdocs.yml': '' }, '', 'Vite, , npm run build, dist'],
    [
      { 'vite.config.js': '{ root: "src", build: { outDir: "../www" } }', 'src/index.html': '' },
      '',
      'Vite, , vite build, www',
    ],
    [
      { 'apps/docs/astro.config.ts': '', 'apps/demo/astro.config.ts': '' },
      'apps/docs',
      'Astro, apps/docs, astro build, dist',
    ],
    [
      { 'netlify.toml': 'build.base = "site"', 'site/hugo.toml': '' },
      'site',
      'Hugo for Netlify, , cd "site" && hugo --minify, public',
    ],
    [{ 'book.toml': '', 'src/SUMMARY.md': '' }, 'src', 'mdBook, , mdbook build, book'],
    [
      { 'guide/book.toml': '[output.html]\n[output.epub]' },
      'guide',
      'mdBook, guide, mdbook build, book/html',
    ],
    [
      { 'pelicanconf.py': '', 'content/a.md': '' },
      'content',
      'Pelican, , pelican content --settings pelicanconf.py, output',
    ],
    [
      { 'pelicanconf.py': 'OUTPUT_PATH = "a"', 'publishconf.py': 'OUTPUT_PATH = "b/"' },
      '',
      'Pelican, , pelican --settings publishconf.py, b',
    ],
    [{ 'wrangler.toml': 'main = "a.js"', 'mkdocs.yml': '' }, '', 'A project for Cloudflare, , , '],
    [{ 'netlify.toml': 'build.publish = "www"', 'mkdocs.yml': '' }, '', 'A project for Netlify, , , '],
    [{ 'vercel.json': {}, 'docs/mkdocs.yml': '' }, '', 'MkDocs, docs, mkdocs build, site'],
    [{ 'tests/site/hugo.toml': '', 'other/.git': '', 'other/hugo.toml': '' }, '', ', , , '],
  ]
  for (const [files, subfolder, expected] of rows) {
    const top = await repositoryWith(t, files)
    for (const folder of new Set([top, join(top, subfolder)])) {
      const { kind, root, build, framework } = await findProject(folder)
      assert.equal([kind, relative(top, root), build, framework.folder].join(', '), expected)
    }
  }
})

test('nothing is guessed among equal sites, or among the subfolders of an ordinary folder', async t => {
  const two = await repositoryWith(t, { 'docs/mkdocs.yml': '', 'site/hugo.toml': '' })
  await assert.rejects(findProject(two), /several sites: docs.*site/)
  assert.equal((await projectOfOutput(two, 'site/public', {})).build, 'hugo --minify')
  const home = await repositoryWith(t, { 'diary/hugo.toml': '' })
  await rm(join(home, '.git'), { recursive: true })
  assert.equal((await findProject(home)).kind, undefined)
})

test('an inxt.json in another folder is found if it describes the same project', async t => {
  const rows: [files: Files, from: string, expected: string | undefined][] = [
    [{ 'inxt.json': { root: 'site' } }, 'site', ''],
    [{ 'inxt.json': { folder: 'site/public' } }, 'site', ''],
    [{ 'site/inxt.json': { encrypt: true } }, '', 'site'],
    [{ 'inxt.json': { folder: 'dist' } }, 'site', undefined],
  ]
  for (const [files, from, expected] of rows) {
    const top = await repositoryWith(t, { 'site/hugo.toml': '', ...files })
    const found = await findDescription(await findProject(join(top, from)))
    assert.equal(found && relative(top, found), expected)
  }
})

test('the address reaches the generator through the scripts of a package', async t => {
  const rows: [scripts: object, expected: string][] = [
    [{ build: 'tsc && vite build' }, 'npm run build -- --base /'],
    [{ build: 'npm run a', a: 'vite build' }, 'npm run build -- -- --base /'],
    [
      { build: 'vite build && pagefind', prebuild: 'a' },
      'npm run prebuild && (vite build --base / && pagefind)',
    ],
    [{ build: 'vite build --base=/repo/' }, '(vite build --base /)'],
    [{ build: 'vite build --base /repo/' }, '(vite build --base /)'],
    [{ build: 'run-p check "a {@}" --', a: 'vite build' }, 'npm run build -- --base /'],
    [{ build: 'vite build | tee log' }, 'npm run build'],
    [{ build: 'npm run build' }, 'npm run build'],
  ]
  for (const [scripts, expected] of rows) {
    const files = { 'package.json': { scripts }, 'vite.config.js': '{ base: "/repo/" }', 'index.html': '' }
    const { command, notes } = await planFor(await repositoryWith(t, files))
    assert.equal(command, expected)
    assert.match(notes.join(), command.includes('--base') ? /instead of \/repo\// : /cannot pass/)
  }
})

test('a configured prefix of Eleventy is replaced', async t => {
  const top = await repositoryWith(t, { '.eleventy.js': 'return { pathPrefix: "/repo/" }' })
  assert.equal((await planFor(top)).command, 'eleventy --pathprefix /./')
})

test('without "url", a project is built as it is configured', async t => {
  const top = await repositoryWith(t, {
    'hugo.toml': 'baseURL = "https://b.test/repo/"',
    'public/index.html': '',
  })
  const [before, now] = [await findProject(top), await findProject(top, { url: 'auto' })]
  assert.deepEqual((await planBuild(before, 'hugo', at)).variables, {})
  assert.deepEqual((await planBuild(now, 'hugo', at)).variables, { HUGO_BASEURL: 'https://a.test/' })
  assert.equal((await before.site()).generated?.has('_redirects'), false)
  assert.equal(`${Buffer.from((await now.site()).generated!.get('_redirects')!)}`, '/repo/* /:splat 302\n')
  for (const url of ['example.com', 'https://a.test/repo/', 'https://a$(b).test', 'https://a&b'])
    assert.throws(() => parseProject(JSON.stringify({ url }), 'inxt.json'), /"url" must be/)
})

test('the output of a generator is known as such, unless it has the sources', async t => {
  const rows: [files: Files, isKnown: boolean][] = [
    [{ 'hugo.toml': '' }, true],
    [{ '.eleventy.js': '', 'package.json': { scripts: { build: 'tsc -b && eleventy --output=www' } } }, true],
    [{ '.eleventy.js': 'dir: { input: "www/pages", output: "www" }' }, false],
  ]
  for (const [files, isKnown] of rows) {
    const project = await findProject(await repositoryWith(t, files), { url: 'auto' })
    assert.equal(isKnownOutput(project, project.outputFolder()!), isKnown, JSON.stringify(files))
  }
})

test("Angular's output is found for each form of outputPath", async t => {
  for (const [builder, outputPath, build, expected] of [
    ['application', undefined, 'ng build', 'dist/shop/browser'],
    ['application', 'www', 'ng build', 'www/browser'],
    ['application', { base: 'www' }, 'ng build', 'www/browser'],
    ['application', { base: 'www', browser: '' }, 'ng build', 'www'],
    ['application', 'www', 'ng build --output-path docs', 'docs/browser'],
    ['browser', 'dist/shop', 'ng build', 'dist/shop'],
  ] as const) {
    const shop = { architect: { build: { builder: `@angular/build:${builder}`, options: { outputPath } } } }
    const top = await repositoryWith(t, {
      'angular.json': `// A comment\n${JSON.stringify({ projects: { library: {}, shop } }, null, '\t')}`,
      'package.json': { scripts: { build }, devDependencies: { '@angular/cli': '20.3.9' } },
      [`${expected}/index.csr.html`]: '',
      [`${expected}/../server/server.mjs`]: '',
    })
    const { folder, unsupported } = await (await findProject(top)).site()
    assert.equal(relative(top, folder), expected)
    assert.match(unsupported[0]!.what, /Angular's server/)
  }
})

test('Pelican gets the address, and keeps a repository in its output', async t => {
  const top = await repositoryWith(t, { 'pelicanconf.py': '', 'output/.git': '' })
  assert.match((await planFor(top)).command, / -e SITEURL=\S+a\.test\S+ DELETE_OUTPUT_DIRECTORY=false$/)
})

test('the packages of a workspace are installed at its root, once', async t => {
  const top = await repositoryWith(t, {
    'package.json': {},
    'pnpm-workspace.yaml': '',
    'pnpm-lock.yaml': '',
    'apps/web/package.json': library,
    'apps/web/index.html': '',
  })
  assert.deepEqual((await planFor(top)).installer, {
    name: 'pnpm',
    folder: top,
    install: 'pnpm install --frozen-lockfile',
  })
  await mkdir(join(top, 'node_modules'))
  assert.equal((await planFor(top)).installer, undefined)
})

test('a theme that is not checked out stops the build', async t => {
  const top = await repositoryWith(t, {
    'site/hugo.toml': 'theme = "plain"',
    '.gitmodules': '[submodule "a"]\r\n\tpath = site/themes/plain\r\n',
  })
  await mkdir(join(top, 'site/themes/plain'), { recursive: true })
  await assert.rejects(planFor(top), /themes\/plain is missing/)
})

test('the output is found where older Netlify sites name it, or where the build has just written it', async t => {
  const netlify = await repositoryWith(t, {
    'netlify.toml': 'build = { base = "site/", publish = "site/public/" }',
    'site/public/index.html': '',
  })
  assert.equal(relative(netlify, (await (await findProject(netlify)).site()).folder), 'site/public')
  const computed = await repositoryWith(t, { '.eleventy.js': 'return { dir }', 'dist/index.html': '' })
  const project = await findProject(computed)
  assert.equal(basename((await project.site()).folder), 'dist')
  await utimes(join(computed, 'dist/index.html'), 0, 0)
  await assert.rejects(project.site(), /_site does not exist/)
})

test('documentation beside a site neither replaces it nor takes its middleware away', async t => {
  const docs = { 'mkdocs.yml': '', 'site/index.html': '' }
  const rows: [files: Files, output: string][] = [
    [{ 'vercel.json': {} }, 'public'],
    [{ 'package.json': { scripts: { build: 'webpack' } } }, 'dist'],
  ]
  for (const [files, output] of rows) {
    const top = await repositoryWith(t, { ...docs, ...files, [`${output}/index.html`]: '' })
    assert.equal(basename((await (await Project.open(top)).site()).folder), output)
  }
  const middleware = { 'functions/_middleware.js': 'export function onRequest() {}' }
  const guarded = await repositoryWith(t, { ...docs, ...middleware, 'public/index.html': '' })
  assert.equal((await Project.around(join(guarded, 'public')))?.root, guarded)
})

test('no packages are installed for a build that may run elsewhere', async t => {
  const project = await findProject(await repositoryWith(t, { 'package.json': library, 'index.html': '' }))
  assert.equal((await planBuild(project, 'docker compose run site')).installer, undefined)
  assert.equal((await planBuild(project, 'vite build --mode a')).installer?.name, 'npm')
})
