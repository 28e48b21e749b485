import assert from 'node:assert/strict'
import { test } from 'node:test'
import { headersBytesMax } from '../../edge/sites/headers.ts'
import { type Files, importFiles } from './testing-site.ts'

const pages = { 'index.html': '', 'about/index.html': '', 'news.html': '' }
const sitemap = (...paths: string[]): Files => ({
  'sitemap-0.xml': paths.map(path => `<url><loc>\n  https://example.org${path}\n</loc></url>`).join(''),
})
const vercel = (config: object): Files => ({ 'vercel.json': JSON.stringify(config) })
const wrangler = (handling: string): Files => ({
  'wrangler.json': JSON.stringify({ assets: { directory: '.', html_handling: handling } }),
})

test('URLs follow the setting of the host, the sitemap or canonical links', async () => {
  const rows: [files: Files, answers: string][] = [
    [{}, '/about/ file file file /news file'],
    [vercel({ trailingSlash: false }), 'file /about file file /news file'],
    [vercel({ trailingSlash: false, cleanUrls: true }), 'file /about /about file /news /news'],
    [vercel({ trailingSlash: true, cleanUrls: true }), '/about/ file /about/ /news/ file /news/'],
    [wrangler('drop-trailing-slash'), 'file /about /about file /news /news'],
    [wrangler('force-trailing-slash'), '/about/ file /about/ /news/ file /news/'],
    [sitemap('/about', '/news/'), 'file file file file file file'],
    [
      { 'about/index.html': '<link href=https://example.org/about rel=canonical>' },
      'file file file file /news file',
    ],
    [
      { ...sitemap('/about'), _headers: '/*\n X-Inxt-Trailing-Slash: auto' },
      '/about/ file file file /news file',
    ],
  ]
  for (const [files, answers] of rows) {
    const { visit, warnings } = await importFiles({ ...pages, ...files })
    assert.equal(
      await visit('/about /about/ /about/index.html /news /news/ /news.html'),
      answers,
      JSON.stringify(files),
    )
    assert.deepEqual(warnings, [])
  }
})

test('a site with the default URLs gets no rules', async () => {
  const { imported } = await importFiles({
    ...pages,
    ...sitemap('/', '/about/', '/news', '/news.html', '/gone'),
  })
  assert.equal(imported.sizes.has('_headers'), false)
})

test('relative links keep working', async () => {
  const files = {
    ...pages,
    'about/index.html': '<img src="team.png">',
    'about/team.png': '',
    'docs/a/index.html': '<a href="b">next</a>',
    'docs/b/index.html': '<base href="/docs/b/"><a href="../a">back</a>',
  }
  for (const more of [sitemap('/about', '/docs/a', '/docs/b'), vercel({ trailingSlash: false })]) {
    const { visit, warnings } = await importFiles({ ...files, ...more })
    assert.equal(await visit('/about /about/ /docs/a /docs/b'), '/about/ file file file')
    assert.match(warnings.join('\n'), /^\/about redirects to \/about\/, because the page's relative links/)
  }
})

test('many pages share one rule, which spares copied pages', async () => {
  const paths = Array.from({ length: 30 }, (_, i) => `/caf%C3%A9&amp;${i}`)
  const posts = Object.fromEntries(paths.map((_, i) => [`café&${i}/index.html`, '']))
  const { visit, rules } = await importFiles({ ...posts, ...sitemap(...paths), ':a *\n/index.html': '' })
  assert.equal(await visit('/caf%C3%A9&7 /:a%20*%0A'), 'file /%3Aa%20*%0A/')
  assert.equal(rules.headers.blocks, 2)
})

test('a sitemap opens no second URL of a page behind a function', async () => {
  const { visit } = await importFiles({
    ...pages,
    ...sitemap('/about', '/news/'),
    '_functions.json': '{}',
    'functions/about/_middleware.js': 'export const onRequest = ({ next }) => next()',
  })
  assert.equal(await visit('/about /news/'), '/about/ file')
})

test('a setting that contradicts the sitemap is ignored', async () => {
  const { visit, warnings } = await importFiles({
    ...pages,
    ...sitemap('/about/'),
    ...vercel({ trailingSlash: false }),
  })
  assert.equal(await visit('/about/'), 'file')
  assert.match(warnings.join(), /would redirect most URLs of the sitemap, such as \/about\/\./)
})

test("the host's setting opens no second URL of a page behind a Worker", async () => {
  const visit = async (html_handling: string, run_worker_first: boolean | string[], more: Files = {}) => {
    const assets = { directory: '.', html_handling, run_worker_first }
    const worker = { 'wrangler.json': JSON.stringify({ main: 'w.js', assets }), 'w.js': 'export default {}' }
    return (await importFiles({ ...pages, ...worker, ...more })).visit('/about /news/')
  }
  for (const first of [true, ['/about/*'], ['/ab*'], ['/news']])
    for (const handling of ['drop-trailing-slash', 'force-trailing-slash'])
      assert.equal(await visit(handling, first), '/about/ /news', `${handling} ${first}`)
  assert.equal(await visit('drop-trailing-slash', ['/api/*']), 'file /news')
  const _headers = '/*\n X-Inxt-Trailing-Slash: never'
  assert.equal(await visit('drop-trailing-slash', true, { _headers }), 'file /news')
})

test('relative links keep working if _headers has no room for a rule per page', async () => {
  const { visit, warnings } = await importFiles({
    ...pages,
    ...Object.fromEntries([...'abcdefgh'].map(name => [`docs/${name}/index.html`, '<a href="../a/">'])),
    ...vercel({ trailingSlash: false }),
    _headers: '#\n'.repeat(headersBytesMax / 2 - 50),
  })
  assert.equal(await visit('/docs/b /docs/b/'), '/docs/b/ file')
  assert.match(warnings.join(), /^Canonical URLs will redirect/)
})
