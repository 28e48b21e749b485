import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { bytesOfFile, scanFolder } from '../../content/io/scan-folder.ts'
import { createSteps } from '../operations/progress.ts'
import { writeBuildRecord } from '../project/build-record.ts'
import { importSite } from '../publish/hash-folder.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { resolveIn } from '../site-checks/local-site.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import type { CopyOptions } from './ignored-copies.ts'
import { inspectFolder } from './inspect-folder.ts'
import { commit, type Files, gitIn, lfsPointer, write } from './testing-repository.ts'

// These tests describe a laptop, wherever they run.
for (const name of ['CI', 'TF_BUILD', 'JENKINS_URL']) delete process.env[name]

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
const club = { '.gitignore': '*.sql\nprivate/', ...empty('index.html club.sql private/a.csv') }
const bundled = {
  '.gitignore': 'js/',
  'index.html': '<script src="js/app.js">',
  ...empty('js/app.js js/7.js'),
}

test('files that git ignores are found', async t => {
  const rows: [Files, string, folder?: string][] = [
    [club, 'club.sql,private/'],
    [{ ...club, 'README.md': 'Restore "club.sql"', 'dump.js': '"club.sql"' }, 'club.sql,private/'],
    [
      { ...club, 'index.html': '<img src=private/a.png>', ...empty('private/a.png private/b.png') },
      'club.sql,private/a.csv,private/b.png',
    ],
    [{ '.gitignore': '*.sql', 'index.html': '', ' é\n.sql': '' }, ' é\n.sql'],
    [{ '.gitignore': '*.sql', ...empty('www/index.html www/a.sql') }, 'a.sql', 'www'],
    [{ 'a/.gitignore': 'draft.html', ...empty('index.html a/draft.html') }, 'a/draft.html'],
    [{ '.gitignore': '*.html\n*.sql', ...empty('index.md index.html a.sql') }, 'a.sql'],
    [{ ...club, 'index.html': '<form action="private/a.csv">--file=club.sql' }, 'club.sql,private/'],
    [{ ...bundled, 'js/users.csv': '' }, 'js/users.csv'],
  ]
  for (const [files, expected, folder = ''] of rows)
    assert.equal(await flawsOf(join(folderWith(t, files, commit), folder)), expected)
})

test('they are found before the first commit, in a new folder, and behind a link', async t => {
  const folder = folderWith(t, { ...club, ...empty('new/a.html new/a.sql'), '.inxtignore': 'private/' })
  gitIn(folder, ['init'])
  symlinkSync('private/a.csv', join(folder, 'link.csv'))
  assert.equal(await flawsOf(folder), 'club.sql,link.csv,new/a.sql')
})

test('they are found in a folder without tracked pages, unless a build wrote all of it', async t => {
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: folderWith(t, {}) })
  const folder = folderWith(t, { '.gitignore': '*.sql', ...empty('papers/a.pdf papers/a.sql') }, commit)
  write(folder, empty('new/index.html new/club.sql'))
  assert.equal(await flawsOf(join(folder, 'papers')), 'a.sql')
  assert.equal(await flawsOf(join(folder, 'new')), 'club.sql')
  await writeBuildRecord(join(folder, 'new'), {
    files: ['index.html', 'club.sql'].map(path => ({ path, stamp: '' })),
  })
  assert.equal(await flawsOf(join(folder, 'new')), '')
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

test('only an exact copy counts, also under another name', async t => {
  const rows: [Files, string][] = [
    [{ 'static/a.sql': 'members', 'out/a.sql': 'example' }, ''],
    [{ 'data/a.sql': 'members', 'out/a-3f.txt': 'members' }, 'a-3f.txt'],
    [{ 'a.sql': 'example', 'static/a.txt': 'example', 'out/a.txt': 'example' }, ''],
    [{ 'notes.md': '- Search', 'out/a.html': '<button>Search</button>' }, ''],
  ]
  for (const [files, expected] of rows) {
    const folder = folderWith(t, { '.gitignore': 'out\n*.sql\n*.md', 'out/index.html': '', ...files }, commit)
    assert.equal(await flawsOf(join(folder, 'out')), expected, Object.keys(files).join())
  }
})

test('in CI, the copies of an ignored folder pass, but not an ignored file in a tracked folder', async t => {
  const files = empty('www/index.html www/key.json www/raw/a.md out/index.html out/key.json out/raw/a.md')
  const folder = folderWith(t, { '.gitignore': 'out\nkey.json\nraw', ...files }, commit)
  t.mock.property(process, 'env', { ...process.env, CI: 'false' })
  assert.equal(await flawsOf(join(folder, 'out')), 'key.json,raw/a.md')
  process.env.CI = 'true'
  assert.equal(await flawsOf(join(folder, 'out')), 'key.json')
  assert.equal(await flawsOf(join(folder, 'www')), 'key.json,raw/')
})

test('a merge stops until it is committed', async t => {
  const folder = folderWith(t, { 'index.html': 'first' }, commit)
  gitIn(folder, ['checkout', '-b', 'sale'])
  const sale = commit(folder, { 'index.html': 'sale' })
  gitIn(folder, ['checkout', 'main'])
  commit(folder, { 'index.html': 'news' })
  assert.throws(() => gitIn(folder, ['cherry-pick', 'sale']))
  assert.equal(await flawsOf(folder), 'unfinished-merge')
  gitIn(folder, ['cherry-pick', '--abort'])
  assert.throws(() => gitIn(folder, ['merge', 'sale']))
  gitIn(folder, ['add', '--all'])
  assert.equal(await flawsOf(folder), 'unfinished-merge')
  commit(folder, { 'index.html': 'both' })
  // The hook post-merge sees this state.
  write(folder, { '.git/MERGE_HEAD': `${sale}\n` })
  assert.equal(await flawsOf(folder), '')
})

test('what a submodule ignores is found', async t => {
  const wiki = folderWith(t, { '.gitignore': '*.sql', 'index.html': '' }, commit)
  const folder = folderWith(t, empty('index.html'), commit)
  gitIn(folder, ['-c', 'protocol.file.allow=always', 'submodule', 'add', wiki, 'our wiki'])
  assert.equal(await flawsOf(folder), '')
  write(folder, { 'our wiki/club.sql': '' })
  assert.equal(await flawsOf(folder), 'our wiki/club.sql')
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
  gitIn(folder, ['add', '--force', 'club.sql'])
  assert.equal(await flawsOf(folder, { include: ['private'] }), '')
  assert.equal(await flawsOf(folder, { ignore: ['private'] }), '')
})

test('a failure of git stops, and .gitignore decides for a folder that was sent to the dashboard', async t => {
  await assert.rejects(flawsOf(folderWith(t, { ...club, '.git': 'damaged' })), /git cannot read/)
  assert.equal(await flawsOf(folderWith(t, club), { isConfined: true }), 'club.sql,private/')
})

test('git runs no program that the repository names', async t => {
  const folder = folderWith(t, club, commit)
  gitIn(folder, ['config', 'core.fsmonitor', 'touch ran; false'])
  assert.equal(await flawsOf(folder), 'club.sql,private/')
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
