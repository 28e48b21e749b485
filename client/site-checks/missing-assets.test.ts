import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pageLinks } from './page-links.ts'
import { type Files, importFiles } from './testing-site.ts'

const script = (url: string): Files => ({ 'index.html': `<script src="${url}"></script>` })
const forRepo = script('/repo/js/app.js')
const warningsOf = async (files: Files) => (await importFiles({ 'js/app.js': '', ...files })).warnings

test('a missing script or style sheet is named with its cause', async () => {
  const base = /lacks: \/repo\/js\/app.js\. It was built for the path \/repo\/, .* build again/
  const rows: [Files, RegExp][] = [
    [forRepo, base],
    [{ ...forRepo, _redirects: '/* /index.html 200' }, base],
    [{ ...forRepo, '404.html': '' }, base],
    [{ 'index.html': '<BASE HREF=/repo/><script src=js/app.js></script>' }, base],
    [{ 'index.html': '<a href=https://a.example/repo><script src=https://a.example/repo/js/app.js>' }, base],
    [
      { 'en/index.html': '<link rel=stylesheet href=a.css?v=1>', _redirects: '/ /en/' },
      /\/en\/a.css\. The folder/,
    ],
    [script('/JS/App.js'), /has \/js\/app.js, and letter case matters/],
    [script('%PUBLIC_URL%/x.js'), /complete output of the build/],
    [{ ...script('node_modules/a.js'), 'node_modules/a.js': '' }, /leaves out node_modules\/.*--include/],
    [{ ...script('/js/app.js'), _redirects: '/* /index.html 200!' }, /hides the files/],
  ]
  for (const [files, expected] of rows) assert.match((await warningsOf(files)).join(), expected)
})

test('nothing is missing if a file, a rule, a function or another host answers', async () => {
  const rows: Files[] = [
    script('..&#x2F;js//app.js?v=1#a'),
    script('//cdn.example/lib/js/app.js'),
    script('data:text/javascript,1'),
    { ...script('é b.js'), 'é b.js': '' },
    {
      'index.html':
        '<!-- <script src=a.js> --><script>"<script src=b.js>"</script><p title="<script src=c>">',
    },
    { ...forRepo, _redirects: '/repo/* /:splat 200' },
    { ...forRepo, _redirects: '/repo/* /:splat 302' },
    { ...forRepo, _redirects: 'https://a.example/repo/* /:splat 200' },
    { ...forRepo, _redirects: '/* https://a.example/:splat 200' },
    { ...forRepo, '_functions.json': '{}', 'functions/repo/[[a]].js': 'export function onRequest() {}' },
    { ...forRepo, '_functions.json': '{}', '_worker.js': 'export default {}' },
  ]
  for (const files of rows) assert.deepEqual(await warningsOf(files), [], JSON.stringify(files))
})

test('a large page of unfinished markup is read to its end', () => {
  for (const piece of ['<a', '<a b="', '<!--', ' ', '<script>', ' b ', '/'])
    assert.deepEqual(pageLinks(`<a href="x"><p ${piece.repeat(200_000)}`).all, ['x'])
})
