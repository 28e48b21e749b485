import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { bytesOfFile, scanFolder } from '../../content/io/scan-folder.ts'
import { createSteps } from '../operations/progress.ts'
import { BuildOutput } from '../project/build-output.ts'
import { importSite } from '../publish/hash-folder.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { resolveIn } from '../site-checks/local-site.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import type { CopyOptions } from './ignored-copies.ts'
import { inspectFolder } from './inspect-folder.ts'
import { commit, type Files, gitIn, lfsPointer, write } from './testing-repository.ts'

function folderWith(t: TestContext, files: Files, add: typeof write = write): string {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-gate-'))
  t.after(() => rmSync(folder, { recursive: true }))
  add(folder, files)
  return folder
}

async function flawsOf(folder: string, options: CopyOptions = {}): Promise<string> {
  const flaws = await inspectFolder(folder, await scanFolder(folder, options), options)
  return flaws.map(({ check, paths, isWarning }) => (isWarning ? 'warning' : (paths ?? check))).join()
}

const empty = (paths: string): Files => Object.fromEntries(paths.split(' ').map(path => [path, '']))
const club = { '.gitignore': '*.sql\nprivate/', ...empty('index.html backup.sql private/a.csv') }
const bundled = {
  '.gitignore': 'js/',
  'index.html': '<script src="js/app.js">',
  ...empty('js/app.js js/7.js'),
}

test('files that git ignores are found', async t => {
  const rows: [Files, string, folder?: string][] = [
    [club, 'backup.sql,private/'],
    [{ ...club, 'README.md': 'Restore "backup.sql"', 'dump.js': '"backup.sql"' }, 'backup.sql,private/'],
    [
      { ...club, 'index.html': '<img src=private/a.png>', ...empty('private/a.png private/b.png') },
      'backup.sql,private/a.csv,private/b.png',
    ],
    [{ '.gitignore': '*.sql', 'index.html': '', ' é\n.sql': '' }, ' é\n.sql'],
    [{ '.gitignore': '*.sql', ...empty('www/index.html www/a.sql') }, 'a.sql', 'www'],
    [{ 'a/.gitignore': 'draft.html', ...empty('index.html a/draft.html') }, 'a/draft.html'],
    [{ '.gitignore': '*.html\n*.sql', ...empty('index.md index.html a.sql') }, 'a.sql'],
    [{ ...club, 'index.html': '<form action="private/a.csv">--file=backup.sql' }, 'backup.sql,private/'],
    [{ ...bundled, 'js/users.csv': '' }, 'js/users.csv'],
  ]
  for (const [files, expected, folder = ''] of rows)
    assert.equal(await flawsOf(join(folderWith(t, files, commit), folder)), expected)
})

test('they are found before the first commit, in a new folder, and behind a link', async t => {
  const folder = folderWith(t, { ...club, ...empty('new/a.html new/a.sql'), '.inxtignore': 'private/' })
  gitIn(folder, ['init'])
  symlinkSync('private/a.csv', join(folder, 'link.csv'))
  assert.equal(await flawsOf(folder), 'backup.sql,link.csv,new/a.sql')
})

test('ignored data is found in the output to which a build has copied it', async t => {
  const rows: [ignored: string, files: string, expected: string][] = [
    ['*.sql', 'static/logo.png static/a.sql out/a.sql', 'a.sql'],
    ['*.sql', 'static/a.sql out/a.sql', 'a.sql'],
    ['private', 'private/a.csv out/private/a.csv', 'private/a.csv'],
    ['*.sql', 'static/a.csv out/a.csv out/generated.sql', ''],
    ['.cache', 'static/a.csv .cache/a.csv out/a.csv', ''],
    ['static/*', 'static/app.css out/app.css static/feed.xml out/feed.xml', ''],
  ]
  for (const [ignored, files, expected] of rows) {
    const folder = folderWith(
      t,
      { '.gitignore': `out\n${ignored}`, ...empty(`out/index.html ${files}`) },
      commit,
    )
    assert.equal(await flawsOf(join(folder, 'out')), expected, files)
  }
})

test('a copied file of any type is found, unless the pages use it or the build wrote it', async t => {
  const rows: [ignored: string, files: string, page: string, expected: string][] = [
    ['a.*', 'a.html a.jpg a.json a.pdf a.xml', '', 'a.html,a.jpg,a.json,a.pdf,a.xml'],
    ['a.*', 'a.csv a.jpg a.pdf', '<a href=a.csv><a href=a.pdf><img src="https://b.example/a.jpg">', 'a.csv'],
    ['up', 'up/a.png up/a-2x.png up/offer.pdf', '<img src=up/a.png>', 'up/offer.pdf'],
    ['*.webp', 'a.webp b.webp c.webp', '<img srcset="a.webp 480w, b.webp 800w"> or, c.webp', 'c.webp'],
    ['search', 'search/ui.js search/index/1.bin', '<script src=search/ui.js>', ''],
    ['old', 'old/ui.js old/users.json', '', 'old/users.json'],
    ['static/*', 'robots.txt sitemap-0.xml sw.js sw.js.map', '', ''],
    ['static/*', 'index.html thanks.html', '', ''],
  ]
  for (const [ignored, files, page, expected] of rows) {
    const both = empty(files.replaceAll(/\S+/g, 'static/$& out/$&'))
    const folder = folderWith(t, { '.gitignore': `out\n${ignored}`, ...both, 'out/index.html': page }, commit)
    const output = join(folder, 'out')
    assert.equal(await flawsOf(output, { buildStartedAt: Date.now() + 60_000 }), expected, files)
    assert.equal(await flawsOf(output, { buildStartedAt: Date.now() - 60_000 }), '', files)
  }
})

test('an ignored document is found by its text, whatever the address of its page', async t => {
  const text = "---\ntitle: Pay\n---\n# Next year\nThe board's plan is to *raise* all\nsalaries in spring.\n"
  const page = '<h1>Next year</h1><p>The board&rsquo;s plan is to <em>raise</em> all salaries in spring.</p>'
  const many = Object.fromEntries(Array.from({ length: 5000 }, (_, i) => [`big/${i}`, '']))
  const rows: [ignored: string, files: Files, expected: string][] = [
    ['a.md', { 'content/a.md': text, 'content/b.md': '# Next year' }, 'content/a.md'],
    ['drafts', { 'drafts/2027/a.md': text.replaceAll('\n', '\r\n') }, 'drafts/'],
    ['a.md', { 'a.md': '# Next year\n\nRemember to write about the new office.' }, ''],
    ['a.md', { 'a.md': `${text}\nOld ending`, 'content/b.md': text }, ''],
    ['a.md', { 'a.md': text, 'src/page.tsx': page }, ''],
    ['a.md', { 'a.md': '', 'out/a.md': text }, ''],
    ['node_modules', { 'node_modules/theme/a.md': text }, ''],
    ['a.html', { 'a.html': `---\nlayout: page\n---\n${page}{% include footer.html %}` }, 'a.html'],
    ['pay', { 'pay/index.html': `---\n---\n${page}` }, 'pay/'],
    ['a.html', { 'a.html': '---\n---\n<h1><p><em>Hi</em></p></h1>' }, ''],
    ['old', { 'old/a.html': `<main>${page}</main>` }, ''],
    ['big\nz.md', { ...many, 'big/deep/a.md': text, 'z.md': text }, 'z.md'],
  ]
  for (const [ignored, files, expected] of rows) {
    const site = { '.gitignore': `out\n${ignored}`, 'out/index.html': '', 'out/pay/index.html': page }
    const output = join(folderWith(t, { ...site, ...files }, commit), 'out')
    assert.equal(await flawsOf(output), expected, Object.keys(files).join())
    assert.equal(await flawsOf(output, { buildStartedAt: Date.now() - 60_000 }), '')
  }
})

test('what a submodule ignores is found', async t => {
  const wiki = folderWith(t, { '.gitignore': '*.sql', 'index.html': '' }, commit)
  const folder = folderWith(t, empty('index.html'), commit)
  gitIn(folder, ['-c', 'protocol.file.allow=always', 'submodule', 'add', wiki, 'our wiki'])
  assert.equal(await flawsOf(folder), '')
  write(folder, { 'our wiki/backup.sql': '' })
  assert.equal(await flawsOf(folder), 'our wiki/backup.sql')
})

test('an ignored file behind a middleware counts as live until it changes', async t => {
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: folderWith(t, {}) })
  const guard = {
    '_functions.json': '{}',
    'functions/_middleware.js': 'export const onRequest = c => c.next()',
  }
  const folder = folderWith(t, { ...guard, '.gitignore': '*.sql', ...empty('index.html a.sql') }, commit)
  const read = () => importSite(folder, { isTemporary: true }, createSteps(undefined), true)
  const first = await read()
  const live = versionFiles(localTree(first).get, first.root)
  assert.equal(await (await read()).flaws![0]!.isIn(live, 'a.sql'), true)
  write(folder, { 'a.sql': 'more members' })
  assert.equal(await (await read()).flaws![0]!.isIn(live, 'a.sql'), false)
})

test('the results of a build are no private files', async t => {
  const output = empty('dist/index.html dist/a.json dist/b/index.html dist/b/a.json')
  const rows: [Files, folder?: string][] = [
    [{ '.gitignore': 'dist', ...output }, 'dist'],
    [{ '.gitignore': 'dist', ...output }, 'dist/b'],
    [{ 'dist/.gitignore': '*\n!.gitignore', ...output }, 'dist'],
    [{ '.gitignore': 'dist/*\n!dist/a.json', ...output }, 'dist'],
    [bundled],
    [{ '.gitignore': '*.js', 'index.html': '<script src=app.js>', ...empty('app.js 7.app.js a.chunk.js') }],
    [{ ...bundled, ...empty('js/app.js.LICENSE.txt js/app.js.br js/7.js.LICENSE.txt') }],
    [{ '.gitignore': 'build', ...empty('public/logo.png public/build/a.js') }, 'public'],
    [
      {
        '.gitignore': 'app.*',
        'index.html': '<script src=/app.js?1>',
        'app.js': '//# sourceMappingURL=app.js.map',
        'app.js.map': '',
      },
    ],
    [{ '.gitignore': '_*\n*.xml', ...empty('index.html _headers sitemap.xml') }],
    [{ '.gitignore': 'node_modules\n.env', ...empty('index.html node_modules/a.js .env') }],
  ]
  for (const [files, folder = ''] of rows)
    assert.equal(await flawsOf(join(folderWith(t, files, commit), folder)), '', JSON.stringify(files))
})

test('tracked, included and excluded files pass, and so does a folder without git', async t => {
  assert.equal(await flawsOf(folderWith(t, club)), '')
  const folder = folderWith(t, club, commit)
  gitIn(folder, ['add', '--force', 'backup.sql'])
  assert.equal(await flawsOf(folder, { include: ['private'] }), '')
  assert.equal(await flawsOf(folder, { ignore: ['private'] }), '')
})

test('.gitignore decides if git fails, and for a folder that was sent to the dashboard', async t => {
  assert.equal(await flawsOf(folderWith(t, { ...club, '.git': 'damaged' })), 'backup.sql,private/')
  assert.equal(await flawsOf(folderWith(t, club), { isConfined: true }), 'backup.sql,private/')
})

test('git runs no program that the repository names', async t => {
  const folder = folderWith(t, club, commit)
  gitIn(folder, ['config', 'core.fsmonitor', 'touch ran; false'])
  assert.equal(await flawsOf(folder), 'backup.sql,private/')
  assert.ok(!existsSync(join(folder, 'ran')))
})

test('the root of a project is told from a site', async t => {
  const output = empty('app/index.html dist/index.html')
  const npm = { 'package.json': '{"scripts":{"build":"vite build"}}' }
  const start = empty('index.html')
  const rows: [Files, string][] = [
    [output, 'project-root'],
    [npm, 'project-root'],
    [{ ...npm, ...output, ...start }, 'project-root'],
    [{ 'inxt.json': '{"folder":"./app/"}', ...output, ...start }, 'project-root'],
    [empty('html/index.html'), 'warning'],
    [empty('a.zip'), ''],
    [empty('de/index.html en/index.html'), ''],
    [{ ...output, ...start }, ''],
    [{ ...npm, ...start }, ''],
    [{ ...npm, ...output, ...start, 'inxt.json': '{"folder":"."}' }, ''],
    [{ ...npm, ...output, _redirects: '/ /app/' }, ''],
    [{ ...output, _redirects: '/* https://a.example/:splat 200' }, ''],
    [{ 'inxt.json': '{"folder":"_site"}', ...start }, ''],
    [{ 'inxt.json': 'null', 'package.json': '{{ template }}' }, ''],
  ]
  for (const [files, expected] of rows)
    assert.equal(await flawsOf(folderWith(t, files)), expected, JSON.stringify(files))
})

test('LFS pointers are found, but not a text about them', async t => {
  const files = {
    'a.png': lfsPointer,
    'b.png': lfsPointer.replaceAll('\n', '\r\n'),
    'c.md': `\`${lfsPointer}\``,
  }
  assert.equal(await flawsOf(folderWith(t, files)), 'a.png,b.png')
})

/** Tells whether a live version with these files has the first flaw of `folder`. */
async function isLive(t: TestContext, folder: string, files: Files): Promise<boolean> {
  const [flaw] = await inspectFolder(folder, await scanFolder(folder, {}), {})
  const live = await scanFolder(folderWith(t, files), {})
  return flaw!.isIn(
    { resolve: path => resolveIn(live, path), read: path => bytesOfFile(live, path) },
    flaw!.paths![0]!,
  )
}

test('an ignored folder that is live may get new images, but no new data', async t => {
  const live = empty('index.html files/a.txt')
  const folder = folderWith(t, { ...live, '.gitignore': 'files', 'files/b.png': '' }, commit)
  assert.equal(await isLive(t, folder, live), true)
  write(folder, empty('files/salaries.csv'))
  assert.equal(await isLive(t, folder, live), false)
})

test('an ignored document is live only if its page shows some of it already', async t => {
  const text = 'Our plans. We raise all salaries in spring.'
  const files = { '.gitignore': 'out\na.md', 'news/a.md': text, 'out/index.html': `<h1>News</h1>${text}` }
  const output = join(folderWith(t, files, commit), 'out')
  assert.equal(await isLive(t, output, { 'index.html': '<h1>News</h1>' }), false)
  assert.equal(await isLive(t, output, { 'index.html': '<h1>News</h1>Our plans. None yet.' }), true)
})

test("a page of another branch's preview is live only if its content is", async t => {
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: folderWith(t, {}) })
  const base = folderWith(t, {}, commit)
  const script = { startsEmpty: false, hidesLeftovers: false, isWatched: false, onNote() {} }
  const output = new BuildOutput(join(base, 'dist'), { ...script, base, draft: 'sale' })
  gitIn(base, ['checkout', '-b', 'sale'])
  await output.prepare()
  write(output.folder, { 'index.html': 'new' })
  await output.finish(true)
  gitIn(base, ['checkout', 'main'])
  assert.equal(await isLive(t, output.folder, { 'index.html': 'old' }), false)
  assert.equal(await isLive(t, output.folder, { 'index.html': 'new' }), true)
})
