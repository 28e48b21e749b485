import assert from 'node:assert/strict'
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { findLeftovers } from '../gate/leftover-files.ts'
import { commit, gitIn, write } from '../gate/testing-repository.ts'
import { BuildOutput, type OutputOptions } from './build-output.ts'
import { filesIn } from './output-files.ts'

function newFolder(t: TestContext, parent = tmpdir()): string {
  const folder = realpathSync(mkdtempSync(join(parent, 'inxt-output-')))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}

/** Lists of paths are separated by spaces. */
function siteWith(t: TestContext, output = 'out', options: Partial<OutputOptions> = {}) {
  const base = newFolder(t)
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: newFolder(t) })
  const folder = output.startsWith('/') ? output : join(base, output)
  const notes: string[] = []
  const put = (paths: string, text = 'new') =>
    write(folder, Object.fromEntries(paths.split(' ').map(path => [path, text])))
  const begin = async () => {
    const onNote = (note: string) => void notes.push(note)
    const all = { isOutput: false, isWatched: false, onNote, ...options }
    const output = new BuildOutput(folder, { ...all, base: join(base, options.base ?? '') })
    await output.prepare()
    return output
  }
  const build = async (paths: string) => {
    const output = await begin()
    put(paths)
    await output.finish()
  }
  const files = () =>
    filesIn(folder)
      .filter(path => path !== '.inxt/.gitignore')
      .sort()
      .join(' ')
  const read = (path: string) => readFileSync(join(folder, path), 'utf8')
  const inspect = async () => (await findLeftovers(folder, await scanFolder(folder, {})))[0]
  return { base, folder, notes, put, begin, build, files, read, inspect }
}

test('an ignored output starts empty; old pages are deleted, and other files kept out of the site', async t => {
  const { base, folder, put, begin, build, files, read } = siteWith(t)
  commit(base, { '.gitignore': 'out', 'photos/a': '' })
  await build('index.html deleted/page edited')
  put('edited draft', 'by hand')
  symlinkSync('../photos', join(folder, 'link'))
  await build('index.html')
  assert.equal(files(), '.inxt/draft .inxt/edited .inxt/link index.html')
  put('draft', 'another')
  const output = await begin()
  assert.deepEqual(readdirSync(folder), [])
  assert.equal(gitIn(base, ['status', '--porcelain']), '')
  put('index.html')
  await output.finish()
  assert.deepEqual([read('.inxt/draft'), read('.inxt/2/draft')], ['by hand', 'another'])
  assert.deepEqual(readdirSync(base).sort(), ['.git', '.gitignore', 'out', 'photos'])
})

test('a failed build leaves the folder as it was, even if it has deleted the parent', async t => {
  const { base, put, begin, files, read } = siteWith(t, 'build/html', { isOutput: true })
  put('index.html a b/c', 'old')
  const output = await begin()
  rmSync(join(base, 'build'), { recursive: true })
  put('index.html a/x b half')
  output.undo()
  assert.deepEqual([files(), read('index.html')], ['a b/c index.html', 'old'])
})

test('killed builds lose nothing, and their output is not published', async t => {
  const { put, begin, files, read, inspect } = siteWith(t, 'out', { isOutput: true })
  put('index.html menu.pdf', 'old')
  await begin()
  put('index.html', 'half')
  assert.match((await inspect())!.what, /has not finished/)
  await begin()
  put('menu.pdf', 'placed since')
  ;(await begin()).undo()
  assert.equal(files(), '.inxt/index.html .inxt/menu.pdf index.html menu.pdf')
  assert.deepEqual(['index.html', 'menu.pdf', '.inxt/menu.pdf'].map(read), ['old', 'old', 'placed since'])
})

test('the half-built pages of a killed build are deleted', async t => {
  const { put, begin, build, files } = siteWith(t)
  await build('index.html about')
  await begin()
  put('index.html about news', 'half')
  await build('index.html about news')
  assert.equal(files(), 'about index.html news')
})

test('files that release 0.7.0 has put aside come back', async t => {
  const { base, build, files } = siteWith(t, 'docs/out', { isOutput: true })
  write(base, { 'docs/.inxt-aside/out/menu.pdf.aside': '', 'docs/out/.inxt/draft': '' })
  await build('index.html')
  assert.equal(files(), '.inxt/draft .inxt/menu.pdf index.html')
})

test('a build that skips the start page, as with a cache, fails and changes nothing', async t => {
  const { build, files } = siteWith(t)
  await build('index.html about')
  await assert.rejects(build('news'), { code: 'build/failed', message: /no start page/ })
  assert.equal(files(), 'about index.html')
})

test('a work tree in the output is emptied, and stays a work tree', async t => {
  const { base, folder, build } = siteWith(t)
  commit(base, { '.gitignore': 'out' })
  gitIn(base, ['worktree', 'add', '--detach', 'out'])
  await build('index.html deleted')
  commit(folder, {})
  await build('index.html')
  assert.equal(gitIn(folder, ['status', '--porcelain']), 'D deleted')
})

test('an output on another file system is emptied and restored', {
  skip: !existsSync('/dev/shm'),
}, async t => {
  const { put, begin, files, read } = siteWith(t, newFolder(t, '/dev/shm'), { isOutput: true })
  put('a/b', 'old')
  const output = await begin()
  assert.equal(files(), '')
  output.undo()
  assert.deepEqual([files(), read('a/b')], ['a/b', 'old'])
})

for (const [output, isTracked] of [
  ['.', false],
  ['site', false],
  ['site', true],
] as const)
  test(`${isTracked ? 'tracked' : 'untracked'} sources in "${output}" stay`, async t => {
    const { base, put, build, files } = siteWith(t, output)
    put('index.html')
    if (isTracked) commit(base, {})
    put('uncommitted')
    await build('style.css')
    await build('style.css')
    assert.equal(files(), 'index.html style.css uncommitted')
  })

for (const ignored of ['out', 'other'])
  test(`tracked files stay in an output, but the page of a preview does not, if git ignores "${ignored}"`, async t => {
    const { base, put, build, files } = siteWith(t, 'out', { isOutput: true })
    put('CNAME')
    commit(base, {})
    commit(base, { '.gitignore': ignored })
    await build('index.html deal')
    await build('index.html')
    assert.equal(files(), 'CNAME index.html')
  })

test('the gate hears only of files that may have been published by hand, until it forgets them', async t => {
  const { put, build, inspect } = siteWith(t, 'out', { isOutput: true })
  put('index.html menu.pdf assets/index-3f9a1c7e.js')
  await build('index.html post')
  await build('index.html post')
  assert.deepEqual((await inspect())?.paths, ['menu.pdf'])
  await (await inspect())!.loss!.forget()
  put('post pulled-and-deleted', 'by a development server')
  await build('index.html')
  assert.equal(await inspect(), undefined)
  put('prices.pdf')
  await inspect()
  await build('index.html')
  assert.deepEqual((await inspect())?.paths, ['prices.pdf'])
})

test('an output around the project costs the project nothing', async t => {
  const { base, folder, build } = siteWith(t, '.', { base: 'src' })
  write(base, { 'src/post.md': '' })
  await build('index.html')
  assert.deepEqual(filesIn(folder).sort(), ['index.html', 'src/post.md'])
})

test('sources stay in a project that the repository around it ignores', async t => {
  const { base, put, build, files } = siteWith(t, 'shop/site', { base: 'shop' })
  commit(base, { '.gitignore': 'shop' })
  put('index.html')
  await build('style.css')
  assert.equal(files(), 'index.html style.css')
})

test('a framework finds no output folder, because Gatsby would trust its cache if it found one', async t => {
  const { folder, begin, build, files } = siteWith(t, 'public', { isOutput: true, isRemovable: true })
  await build('index.html')
  const output = await begin()
  assert.equal(existsSync(folder), false)
  output.undo()
  assert.equal(files(), 'index.html')
})
